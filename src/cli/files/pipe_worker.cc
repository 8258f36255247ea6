#include "cli/files/pipe_worker.h"

namespace panal::cli {

PipeWork::PipeWork(Side side, std::function<Result<int64_t>(int)> work) {
  auto ends = make_pipe();
  if (!ends) {
    result_ = fail(ends.error());
    return;
  }
  const bool writes = side == Side::kWrites;
  ours_ = std::move(writes ? ends->first : ends->second);
  thread_ =
      std::thread([this, work = std::move(work), theirs = std::move(writes ? ends->second : ends->first)] {
        result_ = work(theirs.get());
      });
}

// A caller that did not ask for the result is already returning another error.
PipeWork::~PipeWork() { (void)result(); }

Result<int64_t> PipeWork::result() {
  ours_.reset();
  if (thread_.joinable()) thread_.join();
  return result_;
}

}  // namespace panal::cli
