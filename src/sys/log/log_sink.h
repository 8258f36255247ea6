// Connects to log servers over Unix sockets, UDP, TCP and TLS.
#pragma once
#include "io/log_sink.h"
#include "sys/loop/asio_loop.h"

namespace panal {

Task<Result<std::unique_ptr<LogSink>>> open_log_sink(AsioLoop& loop, LogAddress address);

}  // namespace panal
