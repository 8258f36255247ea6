// Runs a hidden command of the client; see cli/command/daemon_job.h.
#pragma once
#include "io/stream.h"
#include "sys/http/server.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Returns its response. `output` may be null. `cancel` kills the command and its children.
Task<Result<std::string>> run_client_job(AsioLoop& loop, std::vector<std::string> argv, Source input,
                                         Sink output, CancelToken& cancel);

struct TimedJob {
  std::vector<std::string> argv;
  std::string request;
  Duration timeout;
  Sink output = nullptr;
};
Task<Result<std::string>> run_timed_job(AsioLoop& loop, TimedJob job, CancelToken& cancel);
// For a client that confines itself. While it runs, `handler` serves a socket in `private_dir`, which this
// creates. The caller removes that directory.
Task<Result<std::string>> run_confined_job(AsioLoop& loop, TimedJob job, std::string private_dir,
                                           std::function<Task<void>(HttpExchange&)> handler,
                                           CancelToken& cancel);

}  // namespace panal
