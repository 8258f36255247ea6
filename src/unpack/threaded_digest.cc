#include "unpack/threaded_digest.h"

#include <utility>

namespace panal {

static constexpr size_t kMinDigestBatchBytes = 512 << 10;

ThreadedDigest::~ThreadedDigest() {
  if (!thread_.joinable()) return;
  {
    const auto lock = wait_until_idle();
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void ThreadedDigest::start_thread() { thread_ = std::thread(&ThreadedDigest::hash_batches, this); }

void ThreadedDigest::hash_batches() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || !batch_.empty(); });
    if (stopping_) return;
    digest_.add(batch_);
    batch_.clear();
    changed_.notify_one();
  }
}

std::unique_lock<std::mutex> ThreadedDigest::wait_until_idle() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return batch_.empty(); });
  return lock;
}

void ThreadedDigest::add(std::string_view data) {
  if (!thread_.joinable()) return digest_.add(data);
  pending_ += data;
  if (pending_.size() < kMinDigestBatchBytes) return;
  {
    const auto lock = wait_until_idle();
    batch_.swap(pending_);
  }
  changed_.notify_one();
}

std::string ThreadedDigest::finish() {
  const auto lock = wait_until_idle();
  digest_.add(pending_);
  pending_.clear();
  return std::exchange(digest_, {}).finish();
}

}  // namespace panal
