#include "node/transport_info.h"

#include <fmt/format.h>

#include "base/terminal_text.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr size_t kMaxNodeWarnings = 5;

// Returns the newest transport settings that this node has. A manager's store is ahead of what its node has
// applied.
static TransportSettings current_settings(const SwarmNode& swarm) {
  const ManagerPtr manager = swarm.manager();
  const bool has_store = manager && !manager->store().cluster.meta.id.empty();
  return has_store ? manager->store().cluster.transport : swarm.transport_settings();
}

void add_transport_info(const SwarmNode& swarm, JsonObject& info) {
  const ManagerPtr manager = swarm.manager();
  const TransportSettings settings = current_settings(swarm);
  // The settings keep their defaults in a swarm that has never tried WireGuard.
  if (settings == TransportSettings{}) return;

  JsonObject status{{"Phase", name_of(settings.phase)}};
  if (!settings.relay.empty()) status["Relay"] = settings.relay;
  if (!settings.failure.empty()) status["Failure"] = settings.failure;
  info["Transport"] = name_of(settings.uses_tunnel() ? TransportKind::kWireGuard : TransportKind::kPlain);
  info["TransportStatus"] = status;
  if (const auto warnings = transport_warnings(swarm); !warnings.empty())
    info["TransportWarnings"] = to_json(warnings);

  // Only a manager's /info has a Cluster object.
  if (!manager) return;
  JsonObject& cluster = info["Cluster"].get_object();
  cluster["Spec"].get_object()["Transport"] = name_of(settings.target());
  cluster["TransportStatus"] = std::move(status);
}

// Returns an empty string for a node that is in the tunnel or has not finished joining.
static std::string node_warning(const Node& node, const TransportSettings& settings) {
  const std::string& name = node.description.hostname;
  // A node has no hostname until its agent has connected.
  if (name.empty()) return "";
  if (!node.transport.error.empty())
    return fmt::format("WARNING: Node {} cannot use WireGuard: {}", name, node.transport.error);

  // Each phase of the switch increments the generation. A node that has completed the switch has reported at
  // least the generation before the current one.
  const bool went_down_midway = node.state == NodeState::kDown && node.transport.generation != 0 &&
                                settings.phase == TransportPhase::kWireGuard &&
                                node.transport.generation + 1 < settings.generation;
  if (!node.transport.public_key.empty() && !went_down_midway) return "";
  return fmt::format(
      "WARNING: Node {} was down during the switch to WireGuard. It switches when it reaches a manager on "
      "2377/tcp.",
      name);
}

std::vector<std::string> transport_warnings(const SwarmNode& swarm) {
  std::vector<std::string> warnings;
  const ManagerPtr manager = swarm.manager();
  const TransportSettings settings = current_settings(swarm);
  if (!settings.uses_tunnel()) return warnings;

  if (manager)
    for (const auto& [id, node] : manager->store().nodes)
      if (std::string warning = node_warning(node, settings);
          !warning.empty() && warnings.size() < kMaxNodeWarnings)
        warnings.push_back(escape_control_characters(warning));

  if (const std::string vpn = swarm.vpn_device(); !vpn.empty())
    warnings.push_back(
        fmt::format("NOTE: This node's address is on the VPN device {}, so its traffic is encrypted twice. "
                    "If all nodes are on that VPN, the plain transport is enough.",
                    escape_control_characters(vpn)));
  return warnings;
}

}  // namespace panal
