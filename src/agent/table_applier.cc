#include "agent/table_applier.h"

#include "agent/http_ingress/node_ingress.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kApplyRetryInterval = 1s;
static constexpr Duration kUnrouteTimeout = 5s;
static constexpr Duration kProxyPollInterval = 20ms;

// Returns the IDs of this node's tasks to which the tables send connections.
static std::set<std::string> routed_tasks(const Assignments& assignments, const std::string& node_id) {
  std::set<std::string> tasks;
  for (const auto& row : assignments.mesh_rows)
    if (row.serving && row.node_id == node_id) tasks.insert(row.task_id);
  for (const auto& table : assignments.networks)
    for (const auto& row : table.rows)
      if (row.serving && row.local) tasks.insert(row.task_id);
  return tasks;
}

void TableApplier::submit(Assignments assignments) {
  pending_ = std::move(assignments);
  submitted_.notify(loop_);
}

Task<void> TableApplier::run() {
  while (!stop_.is_cancelled()) {
    if (!pending_) {
      (void)co_await submitted_.wait(loop_, std::nullopt, &stop_);
      continue;
    }

    const Assignments assignments = std::move(*std::exchange(pending_, std::nullopt));
    if (const auto applied = co_await executor_.apply_tables(assignments); !applied) {
      log::warn("failed to apply the network tables; retrying", {{"error", applied.error().message}});
      if (!pending_) pending_ = assignments;
      (void)co_await submitted_.wait(loop_, kApplyRetryInterval, &stop_);
      continue;
    }

    log::debug("network tables applied", {{"index", assignments.index}});
    // Saved tables may be older than the routes in the kernel.
    if (assignments.is_from_leader()) routed_tasks_ = routed_tasks(assignments, node_id_);
    applied_.notify(loop_);
    on_applied_(assignments);
  }
}

// The leader stops waiting for a node that does not acknowledge its tables. When that node reconnects, it
// receives the request to stop a task together with the tables that drop the task, so it must apply the
// tables first.
Task<void> TableApplier::wait_until_unrouted(std::string task_id) {
  const MonoTime deadline = loop_.now() + kUnrouteTimeout;
  const auto is_unrouted = [&] { return routed_tasks_ && !routed_tasks_->contains(task_id); };
  (void)co_await applied_.wait_until(loop_, is_unrouted, kUnrouteTimeout, &stop_);
  // The HTTP ingress proxy sends requests to tasks directly, so it must have drained the task, too.
  const auto is_drained = [&] { return !executor_.ingress || !executor_.ingress->may_forward_to(task_id); };
  (void)co_await poll_until(loop_, kProxyPollInterval, is_drained, deadline - loop_.now(), &stop_);
}

}  // namespace panal
