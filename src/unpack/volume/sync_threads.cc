#include "unpack/volume/sync_threads.h"

#include <fcntl.h>
#include <linux/openat2.h>

#include "base/in_root.h"

namespace panal {

static constexpr int kSyncThreadCount = 16;

// The futures wait for their threads.
SyncThreads::~SyncThreads() {
  if (root_ < 0) ready_.count_down();
}

void SyncThreads::start() {
  for (int i = 0; i < kSyncThreadCount; ++i)
    results_.push_back(std::async(std::launch::async, &SyncThreads::work, this));
}

Result<> SyncThreads::sync(int root, std::span<const std::string> paths) {
  root_ = root;
  paths_ = paths;
  ready_.count_down();
  for (const auto& result : results_) result.wait();
  for (auto& result : results_) TRYV(result.get());
  return {};
}

Result<> SyncThreads::work() {
  ready_.wait();
  for (size_t i = next_++; i < paths_.size(); i = next_++) {
    const Fd file = open_resolved(root_, paths_[i], O_RDONLY | O_NONBLOCK | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
    // The path may be too long to open.
    if ((file ? ::fsync(file.get()) : ::syncfs(root_)) != 0) return fail(sys_error(errno, "sync", paths_[i]));
  }
  return {};
}

}  // namespace panal
