// One side of a pipe worked by a thread, for what only reads from or writes to descriptors.
#pragma once
#include <functional>
#include <optional>
#include <thread>

#include "base/fd.h"

namespace panal::cli {

/// Runs `work` on the other end of a pipe. result() waits for it.
class PipeWorker {
 public:
  enum class Direction { kWorkerWrites, kWorkerReads };
  PipeWorker(Direction direction, std::function<Result<int64_t>(int)> work);
  ~PipeWorker();
  PipeWorker(const PipeWorker&) = delete;
  int fd() const { return caller_end_.get(); }
  /// Closes our end first.
  Result<int64_t> finish();

 private:
  Fd caller_end_;
  std::thread thread_;
  Result<int64_t> result_ = 0;
};

}  // namespace panal::cli
