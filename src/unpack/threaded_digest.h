// Computes SHA-256 digests on a second thread. Hashing a layer takes about as long as writing its files.
#pragma once
#include <array>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

#include "sys/tls/sha256_digest.h"

namespace panal {

class ThreadedDigest {
 public:
  ~ThreadedDigest();

  // Until this is called, the caller's thread does the hashing. Call it through enter_sandbox().
  void start_thread();
  void add(std::string_view data);
  // Returns "sha256:<hex>" of the data that was added since the previous call.
  std::string finish();

 private:
  void hash_batches();
  std::string& next_batch() { return batches_[submitted_count_ % batches_.size()]; }

  // A ring, which lets the thread go from one batch to the next without waiting for the caller. The thread
  // owns the submitted batches and, while there are any, the digest.
  std::array<std::string, 8> batches_;
  std::mutex mutex_;  // guards changes of the counts and of `stopping_`
  std::condition_variable changed_;
  size_t submitted_count_ = 0, hashed_count_ = 0;
  Sha256Digest digest_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace panal
