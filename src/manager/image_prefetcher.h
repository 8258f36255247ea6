// Makes the node for a slot's next task pull the image before the old task stops. That keeps the downtime of
// an update short, and shows whether the image exists. A node that is unreachable, is slow or does not
// implement the RPC never blocks the update.
#pragma once
#include "io/loop.h"
#include "io/rpc/transport.h"
#include "store/store.h"

namespace panal {

class ImagePrefetcher {
 public:
  // `finished` is notified whenever a prefetch ends.
  ImagePrefetcher(Loop& loop, Transport& transport, const Store& store, Event& finished,
                  const CancelToken& stop)
      : loop_(loop), transport_(transport), store_(store), finished_(finished), stop_(stop) {}

  Task<void> join() { co_await scope_.join(); }

  // Starts the prefetch on `task.next_node` if necessary. Returns true once it has ended or timed out.
  bool poll(const ClusterTask& task);
  // Returns the node's error if it has found the image nowhere, or else an empty string. poll() then tries
  // again with a backoff, and the error remains until an attempt ends differently.
  std::string error(const ClusterTask& task) const;
  // Abandons all prefetches.
  void clear() { prefetches_.clear(); }

 private:
  struct Prefetch {
    std::string node_id;
    std::string image;
    uint64_t user_version = 0;  // of the service, so that a user's update tries again at once
    MonoTime started;
    bool finished = false;
    std::string error;
    uint64_t failures = 0;
    MonoTime retry_at;
  };

  void record_result(Prefetch& prefetch, const ClusterTask& task, const Result<std::string>& response);
  Task<void> run(std::string task_id, MonoTime started, std::string address, std::string request);
  // Returns null if the prefetch has finished, or has been replaced or abandoned.
  Prefetch* find_running(const std::string& task_id, MonoTime started);

  Loop& loop_;
  Transport& transport_;
  const Store& store_;
  Event& finished_;
  const CancelToken& stop_;
  std::map<std::string, Prefetch> prefetches_;  // By the task that is about to be replaced.
  Scope scope_;
};

}  // namespace panal
