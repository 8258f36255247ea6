// One side of a pipe worked by a thread, for what only reads from or writes to descriptors.
#pragma once
#include <functional>
#include <optional>
#include <thread>

#include "base/fd.h"

namespace panal::cli {

/// Runs `work` on the other end of a pipe. result() waits for it.
class PipeWork {
 public:
  enum class Side { kWrites, kReads };
  PipeWork(Side side, std::function<Result<int64_t>(int)> work);
  ~PipeWork();
  PipeWork(const PipeWork&) = delete;
  int fd() const { return ours_.get(); }
  /// Closes our end first.
  Result<int64_t> result();

 private:
  Fd ours_;
  std::thread thread_;
  Result<int64_t> result_ = 0;
};

}  // namespace panal::cli
