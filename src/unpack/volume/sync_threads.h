// Syncs several files at once, so that they share commits of the journal and flushes of the disk's cache.
#pragma once
#include <atomic>
#include <future>
#include <latch>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

class SyncThreads {
 public:
  ~SyncThreads();
  // The sandbox allows no new threads, so they start before it closes.
  void start();
  // Syncs regular files and directories below `root`. Call it at most once, after start().
  Result<> sync(int root, std::span<const std::string> paths);

 private:
  Result<> work();

  int root_ = -1;
  std::span<const std::string> paths_;
  std::atomic<size_t> next_ = 0;
  std::latch ready_{1};
  std::vector<std::future<Result<>>> results_;
};

}  // namespace panal
