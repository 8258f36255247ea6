// Applies the network tables from the leader to the kernel, one set at a time and always the newest. A failed
// set is retried until a newer one replaces it.
#pragma once
#include "agent/executor.h"
#include "io/loop.h"

namespace panal {

class TableApplier {
 public:
  // `on_applied` is called once the kernel has a set of tables.
  TableApplier(Loop& loop, Executor& executor, CancelToken& stop, std::string node_id,
               std::function<void(const Assignments&)> on_applied)
      : loop_(loop),
        executor_(executor),
        stop_(stop),
        node_id_(std::move(node_id)),
        on_applied_(std::move(on_applied)) {}

  // Runs until `stop` is cancelled.
  Task<void> run();

  void submit(Assignments assignments);
  // Waits until this node no longer routes connections to the task, for a few seconds at most.
  Task<void> wait_until_unrouted(std::string task_id);

 private:
  Loop& loop_;
  Executor& executor_;
  CancelToken& stop_;
  const std::string node_id_;
  const std::function<void(const Assignments&)> on_applied_;
  std::optional<Assignments> pending_;
  // The local tasks to which the kernel routes connections. Unset until tables from a leader are applied.
  std::optional<std::set<std::string>> routed_tasks_;
  Event submitted_;
  Event applied_;
};

}  // namespace panal
