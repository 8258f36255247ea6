// Gives the simulator's users the control API, so that their requests are validated like those of real
// clients.
#pragma once
#include "agent/task_container.h"
#include "base/log.h"
#include "sim/world.h"
#include "swarm/control/context.h"

namespace panal::sim {

// `node` must be a manager. Unlike a real client's request, this one does not wait for it to catch up.
inline control::Context control_context(SimNode& node) {
  const ManagerPtr manager = node.manager();
  return {.store = manager->store(),
          .entropy = node.process->entropy,
          .now = node.process->loop.wall_now(),
          .check_runnable = check_runnable,
          .check_demotion = [manager](const Node& demoted) { return manager->check_can_demote(demoted); }};
}

// Returns the result of a request that has passed validation, and logs the error of any other.
template <class T>
std::optional<T> if_valid(Result<T> result) {
  if (result) return std::move(*result);
  log::info("invalid request", {{"error", result.error().message}});
  return std::nullopt;
}

// `table` must not be empty.
template <class T>
const T& pick_object(const std::map<std::string, T>& table, Random& random) {
  return std::next(table.begin(), static_cast<long>(random.below(table.size())))->second;
}

}  // namespace panal::sim
