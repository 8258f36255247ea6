// Runs a hidden command of the client; see cli/command/daemon_job.h.
#pragma once
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Returns its response. `output` may be null. `cancel` kills the command and its children.
Task<Result<std::string>> run_client_job(AsioLoop& loop, std::vector<std::string> argv, Source input,
                                         Sink output, CancelToken& cancel);

}  // namespace panal
