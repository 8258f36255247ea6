#include "sys/disk/file_remover.h"

namespace panal {

void FileRemover::add(std::string path) {
  paths_.push_back(std::move(path));
  remove_next();
}

// Deletes the oldest queued file on the thread pool and then continues with the next, unless a deletion is
// already running.
void FileRemover::remove_next() {
  if (busy_ || paths_.empty()) return;
  busy_ = true;
  const auto done = std::make_shared<Result<>>();
  const std::string path = paths_.front();
  loop_.offload(
      [files = files_, dir = dir_, path, done] {
        // The previous deletion must be durable first, so that a crash leaves no gap in the log.
        *done = files->sync_dir(dir);
        if (*done) *done = files->remove(path);
      },
      [this, alive = std::weak_ptr<char>(alive_), path, done] {
        if (alive.expired()) return;
        busy_ = false;
        if (!*done) return;  // The next add() retries.
        // finish() may have emptied the queue meanwhile.
        if (!paths_.empty() && paths_.front() == path) paths_.pop_front();
        remove_next();
      },
      Lane::kLong);
}

Result<> FileRemover::finish() {
  if (paths_.empty()) return {};
  for (; !paths_.empty(); paths_.pop_front()) {
    TRYV(files_->sync_dir(dir_));
    TRYV(files_->remove(paths_.front()));
  }
  return files_->sync_dir(dir_);
}

Result<> FileRemover::finish_backwards() {
  if (paths_.empty()) return {};
  for (; !paths_.empty(); paths_.pop_back()) TRYV(files_->remove(paths_.back()));
  return files_->sync_dir(dir_);
}

}  // namespace panal
