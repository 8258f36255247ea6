#include "unpack/threaded_digest.h"

#include <utility>

namespace panal {

static constexpr size_t kMinDigestBatchBytes = 256 << 10;

ThreadedDigest::~ThreadedDigest() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void ThreadedDigest::start_thread() { thread_ = std::thread(&ThreadedDigest::hash_batches, this); }

void ThreadedDigest::hash_batches() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || hashed_count_ < submitted_count_; });
    if (stopping_) return;
    std::string& batch = batches_[hashed_count_ % batches_.size()];
    lock.unlock();
    digest_.add(batch);
    batch.clear();
    lock.lock();
    ++hashed_count_;
    // A caller that has filled the ring sleeps until half of it is free.
    if (submitted_count_ - hashed_count_ <= batches_.size() / 2) changed_.notify_one();
  }
}

void ThreadedDigest::add(std::string_view data) {
  if (!thread_.joinable()) return digest_.add(data);
  next_batch() += data;
  if (next_batch().size() < kMinDigestBatchBytes) return;
  std::unique_lock lock(mutex_);
  ++submitted_count_;
  changed_.notify_one();
  changed_.wait(lock, [this] { return submitted_count_ - hashed_count_ < batches_.size(); });
}

std::string ThreadedDigest::finish() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return hashed_count_ == submitted_count_; });
  digest_.add(next_batch());
  next_batch().clear();
  return std::exchange(digest_, {}).finish();
}

}  // namespace panal
