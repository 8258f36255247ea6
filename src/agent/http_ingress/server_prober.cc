#include "agent/http_ingress/server_prober.h"

#include <ranges>

#include "swarm/http_ingress/upstreams.h"

namespace panal {

static constexpr Duration kServerProbeInterval = 60s, kServerProbeRetryDelay = 5s;
static constexpr Duration kServerProbeTimeout = 2s;  // The proxy waits as long.

void ServerProber::probe(std::string ns_path, const ServersByBackend& servers) {
  ns_path_ = std::move(ns_path);
  std::erase_if(probes_, [&servers](const auto& entry) {
    return !servers.contains(entry.first) || servers.at(entry.first) != entry.second.servers;
  });
  for (const auto& [route_id, set] : servers) probes_.try_emplace(route_id, Probe{set});
  if (!std::exchange(is_running_, true)) scope_.spawn(run());
}

std::string ServerProber::error(const std::string& route_id) const {
  const auto found = probes_.find(route_id);
  return found == probes_.end() ? "" : found->second.error;
}

Task<Result<>> ServerProber::connect_to_any(std::set<ProxyServer> servers) {
  Result<> result;
  for (const ProxyServer& server : servers | std::views::take(kMaxUpstreams)) {
    result = co_await host_.probe(ns_path_, server.target, kServerProbeTimeout);
    if (result || stop_.is_cancelled()) break;
  }
  co_return result;
}

Task<void> ServerProber::run() {
  while (!stop_.is_cancelled()) {
    const auto next =
        std::ranges::min_element(probes_, {}, [](const auto& entry) { return entry.second.due_at; });
    if (next == probes_.end() || next->second.due_at > loop_.now()) break;
    const std::string route_id = next->first;
    const std::set<ProxyServer> servers = next->second.servers;
    const auto connected = co_await connect_to_any(servers);
    if (!probes_.contains(route_id) || probes_.at(route_id).servers != servers) continue;

    Probe& state = probes_.at(route_id);
    state.due_at = loop_.now() + (connected ? kServerProbeInterval : kServerProbeRetryDelay);
    std::string message;
    if (std::exchange(state.has_failed, !connected) && !connected)
      message = "the proxy cannot connect to the server (" + connected.error().message +
                "): check that it runs, listens on that address, and passes the firewall";
    if (std::exchange(state.error, message) != message) on_changed_();
  }
  is_running_ = false;
}

}  // namespace panal
