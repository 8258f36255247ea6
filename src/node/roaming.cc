#include "node/roaming.h"

namespace panal {

Roaming::Roaming(Deps deps)
    : deps_(deps),
      transport_({deps_, deps_.tunnel, deps_.directory, [this] { return deps_.host.require_manager(); },
                  [this] { return deps_.client.manager_addresses(); },
                  [this] { return deps_.agent.is_connected(); }}),
      addresses_({deps_, deps_.host, deps_.listener}),
      locator_({deps_, deps_.host, deps_.client, deps_.agent}),
      announcer_({deps_, deps_.host, locator_, deps_.agent}),
      lan_search_(deps_, transport_) {
  AgentHost& agent = deps_.agent;
  agent.assignments_received.subscribe_permanently(
      std::bind_front(&TransportReconciler::on_assignments, &transport_));
  agent.tables_applied.subscribe_permanently([this](const Assignments& assignments) {
    transport_.on_tables_applied(assignments);
    lan_search_.reconcile();
  });
  agent.session_failed.subscribe_permanently(
      std::bind_front(&TransportReconciler::on_session_failed, &transport_));
  agent.session_lost.subscribe_permanently([this] { lan_search_.on_session_lost(); });

  transport_.changed.subscribe_permanently([this] { on_transport_changed(); });
  transport_.resynced.subscribe_permanently([this] { deps_.agent.retry_now(); });
  transport_.resync_failed.subscribe_permanently(std::bind_front(&AgentHost::on_manager_error, &agent));
  addresses_.changed.subscribe_permanently([this] { on_addresses_changed(); });
  addresses_.host_changed.subscribe_permanently(
      [this] { transport_.on_host_addresses(addresses_.host_addresses()); });
  // The node may have lost its session because its own address has changed.
  locator_.searching.subscribe_permanently([this] { addresses_.recheck(); });
  locator_.call_failed.subscribe_permanently(
      std::bind_front(&TransportReconciler::on_call_failed, &transport_));
}

void Roaming::start() {
  addresses_.start();
  locator_.start();
  lan_search_.start();
  transport_.on_host_addresses(addresses_.host_addresses());
  on_addresses_changed();
}

void Roaming::on_identity_saved() {
  locator_.reconcile_socket();
  announcer_.reconcile();
  lan_search_.reconcile();
  transport_.on_identity_saved();
}

Task<Result<std::string>> Roaming::add_manager_address(std::string option) {
  CO_TRY(const std::string address, parse_manager_address(option));
  deps_.identity.observe(membership::JoinHostAdded{address});
  CO_TRYV(deps_.identity.save());

  const auto location = co_await locator_.locate(address);
  if (!location)
    co_return "WARNING: No manager of this swarm has responded at " + address + " (" +
        location.error().message + "). The node tries that address again whenever it is disconnected.";
  if (*location && transport_.paths()) co_await transport_.add_hint((*location)->node_id, address);
  co_return std::string();
}

void Roaming::on_addresses_changed() {
  const Membership& membership = deps_.membership();
  deps_.executor.set_data_address(membership.data_path_address());
  // In the tunnel, the advertised address is only a hint, so a node that has lost it still works.
  deps_.agent.agent()->set_addresses(membership.address, membership.data_address,
                                     agent_uses_tunnel_ ? "" : addresses_.error());
  // A manager's tunnel address stays the same when it moves, so it has nothing to announce.
  if (agent_uses_tunnel_)
    announcer_.stop();
  else
    announcer_.start();
}

// If traffic has moved into or out of the tunnel, the agent starts a new session.
void Roaming::on_transport_changed() {
  // The locator's LAN search and WireGuard use the same UDP port, 7946.
  locator_.set_enabled(!transport_.holds_port());
  lan_search_.reconcile();
  deps_.executor.set_tunnel(transport_.paths() ? deps_.tunnel : nullptr, transport_.paths());
  const bool uses_tunnel = transport_.settings().uses_tunnel();
  Agent* agent = deps_.agent.agent();
  if (std::exchange(agent_uses_tunnel_, uses_tunnel) == uses_tunnel || !agent) return;

  // A node that has missed the switch stops sending plain traffic at once, even if it cannot open the tunnel.
  if (auto saved = uses_tunnel && !agent->is_connected() ? deps_.agent.saved_tables() : std::nullopt) {
    saved->transport = transport_.settings();
    agent->apply_saved(std::move(*saved));
  }
  on_addresses_changed();  // The agent restarts its session when it receives the addresses.
}

}  // namespace panal
