// Configures IPsec for the encrypted overlay networks on this node.
#include <algorithm>

#include "agent/task_executor.h"

namespace panal {

// The peers are all nodes that have an endpoint on the network.
OverlayEncryption TaskExecutor::make_overlay_security(const NetworkTable& table) const {
  const EncryptionKeys& keys = table.network.encryption;
  OverlayEncryption out{.port = keys.port, .keys = keys.keys, .key_number = keys.key_number};
  std::set<std::string> member_nodes;
  for (const auto& row : table.rows) member_nodes.insert(row.node_id);
  for (const auto& n : assignments_.mesh_nodes) {
    if (n.meta.id == node_id_)
      out.self = {address_, n.mesh_index};
    else if (member_nodes.contains(n.meta.id) && n.mesh_index != 0 && !n.address.empty())
      out.peers.push_back({data_address(n), n.mesh_index});
  }
  return out;
}

Task<Result<>> TaskExecutor::ensure_encryption(const std::string& network_id) {
  const auto table =
      std::ranges::find(assignments_.networks, network_id,
                        [](const NetworkTable& t) -> const auto& { return t.network.meta.id; });
  if (table == assignments_.networks.end() || table->network.encryption.port == 0) co_return Result<>{};
  const std::string name = table->network.network.name;
  const OverlayEncryption desired = make_overlay_security(*table);
  if (const auto current = encryption_.find(network_id);
      current != encryption_.end() && current->second == desired)
    co_return Result<>{};
  if (desired.self.index == 0 || desired.keys.size() != 3)
    co_return fail(Code::kUnavailable,
                   "network " + name + " is encrypted, and this node has no keys for it yet");
  auto done = co_await deps_.networks.kernel().encrypt_overlay(desired);
  if (!done) co_return std::unexpected(wrap("network " + name + " is encrypted", done.error()));
  encryption_[network_id] = desired;
  co_return done;
}

Task<void> TaskExecutor::remove_encryption(const std::string& network_id) {
  const auto current = encryption_.find(network_id);
  if (current == encryption_.end()) co_return;
  const uint16_t port = current->second.port;
  encryption_.erase(current);
  (void)co_await deps_.networks.kernel().remove_encryption(port);
}

}  // namespace panal
