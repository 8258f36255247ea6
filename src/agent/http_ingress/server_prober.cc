#include "agent/http_ingress/server_prober.h"

#include <ranges>

#include "swarm/http_ingress/upstreams.h"

namespace panal {

static constexpr Duration kServerProbeInterval = 60s, kServerProbeRetryDelay = 5s;
static constexpr Duration kServerProbeTimeout = 2s;  // The proxy waits as long.

void ServerProber::probe(std::string ns_path, std::span<const HttpRoute> backends,
                         const ServersByBackend& servers) {
  ns_path_ = std::move(ns_path);
  std::map<std::string, Probe> previous = std::exchange(probes_, {});
  for (const HttpRoute& backend : backends) {
    const bool verifies = backend.protocol == RouteProtocol::kVerifiedHttps;
    const auto current = servers.find(backend.id);
    if (current == servers.end() || (!verifies && !is_external(backend))) continue;
    if (const auto known = previous.find(backend.id);
        known != previous.end() && known->second.servers == current->second)
      probes_.insert(previous.extract(known));
    else
      probes_.try_emplace(
          backend.id, Probe{current->second, is_external(backend), verifies ? backend.tls_server_name : ""});
  }
  if (!std::exchange(is_running_, true)) scope_.spawn(run());
}

std::string ServerProber::error(const std::string& route_id) const {
  const auto found = probes_.find(route_id);
  return found == probes_.end() ? "" : found->second.error;
}

Task<Result<>> ServerProber::connect_to_any(Probe probe) {
  Result<> result;
  for (const ProxyServer& server : probe.servers | std::views::take(kMaxUpstreams)) {
    result = co_await host_.probe(ns_path_, server.target, probe.tls_name, kServerProbeTimeout);
    if (result || stop_.is_cancelled()) break;
  }
  co_return result;
}

// A container that does not accept connections may still be starting, and has a state of its own.
std::string ServerProber::describe_failure(const Probe& probe, const Error& error) {
  if (error.is(kServerHandshakeFailed))
    return "the proxy cannot verify the server (" + error.message + "): give it a certificate for " +
           probe.tls_name + " from a CA that this node trusts, or add its CA to the node";
  if (!probe.is_external) return "";
  return "the proxy cannot connect to the server (" + error.message +
         "): check that it runs, listens on that address, and passes the firewall";
}

Task<void> ServerProber::run() {
  while (!stop_.is_cancelled()) {
    const auto next =
        std::ranges::min_element(probes_, {}, [](const auto& entry) { return entry.second.due_at; });
    if (next == probes_.end() || next->second.due_at > loop_.now()) break;
    const std::string route_id = next->first;
    const std::set<ProxyServer> servers = next->second.servers;
    const auto connected = co_await connect_to_any(next->second);
    if (!probes_.contains(route_id) || probes_.at(route_id).servers != servers) continue;

    Probe& state = probes_.at(route_id);
    state.due_at = loop_.now() + (connected ? kServerProbeInterval : kServerProbeRetryDelay);
    std::string message;
    if (std::exchange(state.has_failed, !connected) && !connected)
      message = describe_failure(state, connected.error());
    if (std::exchange(state.error, message) != message) on_changed_();
  }
  is_running_ = false;
}

}  // namespace panal
