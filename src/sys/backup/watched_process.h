// Runs panal-unpack on paths that may be on a share. Not even SIGKILL ends a process that waits for a share,
// so the caller does not wait for such a process: it stays here until it has exited.
#pragma once
#include "io/shares.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// It must last as long as the daemon.
class WatchedProcesses {
 public:
  WatchedProcesses(AsioLoop& loop, Shares& shares) : loop_(loop), shares_(shares) {}

  // Works like run_unpack(). The process is killed if `cancel` fires, or if a share of `paths` stops
  // responding. Neither `input`, which may be null, nor `output` is called after the return.
  Task<Result<>> run(std::vector<std::string> argv, UserPaths paths, Source input, Sink output,
                     std::shared_ptr<CancelToken> cancel);

 private:
  struct Process;
  Task<void> run_to_exit(std::vector<std::string> argv, std::shared_ptr<Process> process,
                         std::function<void()> done);

  AsioLoop& loop_;
  Shares& shares_;
  Scope scope_;
};

}  // namespace panal
