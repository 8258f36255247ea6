#include "client/pipe_worker.h"

namespace panal::client {

PipeWorker::PipeWorker(Direction direction, std::function<Result<int64_t>(int)> work) {
  auto pipe = make_pipe();
  if (!pipe) {
    result_ = fail(pipe.error());
    return;
  }
  const bool worker_writes = direction == Direction::kWorkerWrites;
  caller_end_ = std::move(worker_writes ? pipe->first : pipe->second);
  thread_ = std::thread(
      [this, work = std::move(work), worker_end = std::move(worker_writes ? pipe->second : pipe->first)] {
        result_ = work(worker_end.get());
      });
}

// A caller that did not call finish() is already returning another error.
PipeWorker::~PipeWorker() { (void)finish(); }

Result<int64_t> PipeWorker::finish() {
  caller_end_.reset();
  if (thread_.joinable()) thread_.join();
  return result_;
}

}  // namespace panal::client
