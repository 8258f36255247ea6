// Connects a producer and a consumer that both work on descriptors. One of them runs on a thread at the other
// end of a pipe.
#pragma once
#include <functional>
#include <optional>
#include <thread>

#include "base/fd.h"

namespace panal::client {

// Runs `work` on a thread with one end of a pipe. The caller uses the other end, fd().
class PipeWorker {
 public:
  enum class Direction { kWorkerWrites, kWorkerReads };
  PipeWorker(Direction direction, std::function<Result<int64_t>(int)> work);
  ~PipeWorker();
  PipeWorker(const PipeWorker&) = delete;
  int fd() const { return caller_end_.get(); }
  // Closes the caller's end, waits for the thread and returns its result.
  Result<int64_t> finish();

 private:
  Fd caller_end_;
  std::thread thread_;
  Result<int64_t> result_ = 0;
};

}  // namespace panal::client
