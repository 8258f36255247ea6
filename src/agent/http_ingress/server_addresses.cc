#include "agent/http_ingress/server_addresses.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static constexpr Duration kAddressReleaseTimeout = kOldWorkerDrainTime + 3s;
static constexpr Duration kAddressReleasePollInterval = 50ms;

// Returns the servers that the proxy has, and those that a reload in progress gives to the new worker.
std::set<ProxyServer> ServerAddresses::possible_servers() const {
  if (!deps_.proxy.container().is_running()) return {};
  std::set<ProxyServer> possible = deps_.proxy.servers_in_use();
  for (const auto& [route_id, servers] : deps_.targets.servers)
    possible.insert(servers.begin(), servers.end());
  return possible;
}

std::set<std::string> ServerAddresses::proxied_addresses() const {
  std::set<std::string> addresses;
  for (const ProxyServer& server : possible_servers()) addresses.insert(server.target.address);
  // A route that names an address is meant for whichever container has it.
  for (const HttpRoute& route : deps_.routes.routes())
    for (const auto& [host, port] : route.upstreams) addresses.erase(host);
  return addresses;
}

// An upstream does not say which container it stands for, so it delays none. Neither does a static address,
// which the user has chosen for the successor.
Task<void> ServerAddresses::wait_for_release(const Container& container, std::string address) const {
  const auto is_static = [&address](const auto& entry) { return entry.second.ipam.ipv4_address == address; };
  if (!container.managed_by_swarm && std::ranges::any_of(container.networks, is_static)) co_return;
  const auto belongs_to_another = [&](const ProxyServer& server) {
    if (server.target.address != address || server.task_id == kUpstreamServerId) return false;
    const auto served = deps_.containers.find(server.task_id);
    return !served || deps_.containers.records().network_owner((*served)->record).id != container.id;
  };
  const MonoTime deadline = deps_.loop.now() + kAddressReleaseTimeout;
  while (!deps_.stop.is_cancelled() && std::ranges::any_of(possible_servers(), belongs_to_another)) {
    if (deps_.loop.now() >= deadline) {
      log::warn("the ingress proxy has not released the address of a stopped container",
                {{"address", address}});
      break;
    }
    co_await deps_.loop.sleep(kAddressReleasePollInterval);
  }
}

}  // namespace panal
