// Encrypted overlay networks: this node's part in what keeps their packets from others.
#include <algorithm>

#include "agent/task_executor.h"

namespace panal {

/// Towards all nodes that have somebody on the network.
OverlaySecurity TaskExecutor::security_of(const NetworkTable& table) const {
  const DataKeys& keys = table.network.data_keys;
  OverlaySecurity out{.port = keys.port, .keys = keys.keys, .key_number = keys.number};
  std::set<std::string> there;
  for (const auto& row : table.rows) there.insert(row.node_id);
  for (const auto& n : now_.mesh_nodes) {
    if (n.meta.id == node_id_)
      out.self = {address_, n.mesh_index};
    else if (there.contains(n.meta.id) && n.mesh_index != 0 && !n.address.empty())
      out.peers.push_back({data_address(n), n.mesh_index});
  }
  return out;
}

Task<Result<>> TaskExecutor::secure(const std::string& network_id) {
  const auto table = std::ranges::find(
      now_.networks, network_id, [](const NetworkTable& t) -> const auto& { return t.network.meta.id; });
  if (table == now_.networks.end() || table->network.data_keys.port == 0) co_return Result<>{};
  const std::string name = table->network.network.name;
  const OverlaySecurity wanted = security_of(*table);
  if (const auto last = secured_.find(network_id); last != secured_.end() && last->second == wanted)
    co_return Result<>{};
  if (wanted.self.index == 0 || wanted.keys.size() != 3)
    co_return fail(Code::kUnavailable,
                   "network " + name + " is encrypted, and this node has no keys for it yet");
  auto done = co_await parts_.networks.kernel().secure_overlay(wanted);
  if (!done) co_return std::unexpected(wrap("network " + name + " is encrypted", done.error()));
  secured_[network_id] = wanted;
  co_return done;
}

Task<void> TaskExecutor::forget_security(const std::string& network_id) {
  const auto last = secured_.find(network_id);
  if (last == secured_.end()) co_return;
  const uint16_t port = last->second.port;
  secured_.erase(last);
  (void)co_await parts_.networks.kernel().forget_security(port);
}

}  // namespace panal
