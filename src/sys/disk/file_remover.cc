#include "sys/disk/file_remover.h"

namespace panal {

void Removals::add(std::string path) {
  paths_.push_back(std::move(path));
  next();
}

void Removals::next() {
  if (busy_ || paths_.empty()) return;
  busy_ = true;
  const auto done = std::make_shared<Result<>>();
  const std::string path = paths_.front();
  loop_.offload(
      [files = files_, dir = dir_, path, done] {
        *done = files->sync_dir(dir);
        if (*done) *done = files->remove(path);
      },
      [this, here = std::weak_ptr<char>(here_), path, done] {
        if (here.expired()) return;
        busy_ = false;
        if (!*done) return;  // again with the next one
        if (!paths_.empty() && paths_.front() == path) paths_.pop_front();
        next();
      },
      Lane::kLong);
}

Result<> Removals::finish() {
  if (paths_.empty()) return {};
  for (; !paths_.empty(); paths_.pop_back()) TRYV(files_->remove(paths_.back()));
  return files_->sync_dir(dir_);
}

}  // namespace panal
