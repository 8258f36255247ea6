// Makes the node for the next task of a single-replica service pull the image before the old task stops,
// which keeps the downtime of an update short. A node that fails, is slow or does not implement the RPC never
// blocks the update.
#pragma once
#include "io/loop.h"
#include "io/rpc/transport.h"
#include "store/store.h"

namespace panal {

class ImagePrefetcher {
 public:
  // `finished` is notified whenever a prefetch ends.
  ImagePrefetcher(Loop& loop, Transport& transport, const Store& store, Event& finished)
      : loop_(loop), transport_(transport), store_(store), finished_(finished) {}

  void stop() { stopping_ = true; }
  Task<void> join() { co_await scope_.join(); }

  // Starts the prefetch on `task.next_node` if necessary. Returns true once it has ended or timed out.
  bool poll(const ClusterTask& task);
  // Abandons all prefetches.
  void clear() { prefetches_.clear(); }

 private:
  struct Prefetch {
    std::string node_id;
    std::string image;
    MonoTime started;
    bool finished = false;
  };

  Task<void> run(std::string task_id, MonoTime started, std::string address, std::string request);
  // Returns null if the prefetch has finished, or has been replaced or abandoned.
  Prefetch* find_running(const std::string& task_id, MonoTime started);

  Loop& loop_;
  Transport& transport_;
  const Store& store_;
  Event& finished_;
  std::map<std::string, Prefetch> prefetches_;  // By the task that is about to be replaced.
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
