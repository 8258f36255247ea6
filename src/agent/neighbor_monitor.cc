// Nodes that have fallen silent get no new connections from here, long before the managers give their tasks
// to others: published ports and services' names lead to those who answer. Only nodes that something is sent
// to are asked, so that a large cluster costs no more than a small one.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kBetweenLooks = 1s;  // at where packets went
static constexpr Duration kWithoutNeed = 10s;  // while no other node serves this one
static constexpr Duration kUntilNoticed = 1s;  // that a neighbour is silent, and tables without it

void TaskExecutor::begin_to_watch() {
  if (std::exchange(watching_, true)) return;
  scope_.spawn(watch_neighbours());
}

/// All other nodes, by their addresses in the mesh.
std::map<std::string, TaskExecutor::Neighbour> TaskExecutor::neighbours() const {
  std::map<std::string, Neighbour> out;
  for (const auto& n : now_.mesh_nodes)
    if (n.meta.id != node_id_ && !n.mesh_address.empty()) out[n.mesh_address] = {n.meta.id, data_address(n)};
  return out;
}

/// Those with tasks that somebody here may reach.
static std::set<std::string> serving_nodes(const Assignments& a) {
  std::set<std::string> out;
  for (const auto& row : a.mesh_rows)
    if (row.serving) out.insert(row.node_id);
  for (const auto& table : a.networks)
    for (const auto& row : table.rows)
      if (row.serving) out.insert(row.node_id);
  return out;
}

// The tables may be long: they are looked through where they have changed, and not more than once a second.
Task<void> TaskExecutor::watch_neighbours() {
  Neighbours seen;
  Around around;
  std::set<std::string> busy, answered;
  MonoTime looked{};
  std::optional<uint64_t> known;  // taken_, as of `around`
  for (;;) {
    if (parts_.loop.now() - looked >= kBetweenLooks) {
      looked = parts_.loop.now();
      co_await retry_mesh_ports();
      if (std::exchange(known, taken_) != taken_) {
        around = {neighbours(), serving_nodes(now_)};
        std::set<std::string> nodes;
        for (const auto& [address, node] : around.nodes) nodes.insert(address);
        seen.meet(nodes);
      }
      busy.clear();
      std::set<std::string> sent;
      if (!around.nodes.empty() && !around.serving.empty())
        sent = (co_await parts_.networks.kernel().sent_to()).value_or(std::set<std::string>{});
      if (!sent.empty())
        for (const auto& [address, node] : around.nodes)
          if (around.serving.contains(node.id) && sent.contains(node.data_address)) busy.insert(address);
    }
    const std::vector<std::string> asked = seen.round(busy, answered, parts_.loop.now());
    std::set<std::string> silent;
    for (const auto& address : seen.silent()) silent.insert(around.nodes.at(address).id);
    if (silent != silent_) co_await avoid(std::move(silent));
    answered.clear();
    if (asked.empty()) {
      const bool needed = !around.serving.empty() || !seen.silent().empty();
      (void)co_await programmed_.wait(parts_.loop, needed ? kBetweenLooks : kWithoutNeed);
      continue;
    }
    auto answers = co_await parts_.networks.kernel().ask_neighbours(asked, Neighbours::kRound);
    if (answers)
      answered = std::move(*answers);
    else
      co_await parts_.loop.sleep(kBetweenLooks);  // there is no mesh, or it is being made anew
  }
}

/// `silent`: ids of nodes.
Task<void> TaskExecutor::avoid(std::set<std::string> silent) {
  for (const auto& id : silent)
    if (!silent_.contains(id))
      log::warn("msg=\"node is not responding; no longer sending it new connections\" node={}", id);
  for (const auto& id : silent_)
    if (!silent.contains(id))
      log::info("msg=\"node is responding again or no longer has tasks\" node={}", id);
  silent_ = std::move(silent);
  auto held = co_await mutex_.lock(parts_.loop);
  if (remembers_only()) co_return;
  auto done = co_await program_mesh(now_);
  auto names = co_await program_vips();
  if (!done || !names)
    log::warn("msg=\"failed to route connections away from unresponsive nodes\" error=\"{}\"",
              (done ? names : done).error().message);
}

// A node that leaves is silent first. Its tasks serve on until the others have noticed, so that none of their
// connections finds a task that has just ended.
Task<void> TaskExecutor::retire() {
  const auto is_mine = [this](const MeshRow& row) { return row.node_id == node_id_; };
  const auto has_mine = [](const NetworkTable& table) {
    return std::ranges::any_of(table.rows, &EndpointRow::local);
  };
  const bool serves =
      std::ranges::any_of(now_.mesh_rows, is_mine) || std::ranges::any_of(now_.networks, has_mine);
  if (!serves || now_.mesh_nodes.size() < 2) co_return;
  if (co_await parts_.networks.kernel().hush_mesh()) co_await parts_.loop.sleep(kUntilNoticed);
}

}  // namespace panal
