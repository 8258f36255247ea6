// Implements CallPlugin with one connection for each request.
#pragma once
#include "io/plugin_socket.h"
#include "sys/loop/asio_loop.h"

namespace panal {

CallPlugin make_plugin_caller(AsioLoop& loop);

}  // namespace panal
