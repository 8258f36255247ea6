// Computes SHA-256 digests on a second thread. Hashing a layer takes about as long as writing its files.
#pragma once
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
  std::unique_lock<std::mutex> wait_until_idle();

  std::string pending_;  // the next batch
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string batch_;  // empty once the thread has hashed it
  Sha256Digest digest_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace panal
