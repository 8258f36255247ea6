#include "sim/paths/internet.h"

#include "network/tunnel_address.h"

namespace panal::path_sim {

static constexpr Duration kFlowTimeout = 30s;
static const Cidr kPrivateRange = *parse_cidr("192.168.1.0/24");

Internet::Internet(Loop& loop, sim::Random random)
    : loop_(loop), random_(random), last_public_ip_(*parse_ip4("198.18.0.0")) {
  add_site(Nat::kNone);
}

int Internet::add_site(Nat nat) {
  const Duration latency = random_.between(1ms, random_.chance(0.1) ? 100ms : 20ms);
  sites_.push_back({.nat = nat, .public_ip = ++last_public_ip_, .latency = latency});
  return site_count() - 1;
}

void Internet::place(int host, int site) {
  // Sites hand out low addresses first, so hosts at different sites often have the same one.
  Ip4 ip = site == kPublicSite ? ++last_public_ip_ : kPrivateRange.first() + random_.between(2, 3);
  while (find_host(site, {ip, kTunnelPort})) ++ip;
  hosts_[host] = {site, ip};
}

void Internet::forward_port(int host) { sites_[site_of(host)].forwarded_ip = address_of(host); }

void Internet::change_public_address(int site) {
  sites_[site].public_ip = ++last_public_ip_;
  sites_[site].flows.clear();
}

void Internet::restart_router(int site) {
  sites_[site].flows.clear();
  sites_[site].stable_ports.clear();
}

bool Internet::allows_link(int a, int b) const {
  if (blocked_.contains(std::minmax(a, b))) return false;
  if (site_of(a) == site_of(b) || site_of(a) == kPublicSite || site_of(b) == kPublicSite) return true;
  return sites_[site_of(a)].nat == Nat::kStablePorts && sites_[site_of(b)].nat == Nat::kStablePorts;
}

void Internet::send(int host, SocketAddress destination, std::function<void(int, SocketAddress)> deliver) {
  const int site = site_of(host);
  const bool is_local = site != kPublicSite && kPrivateRange.contains(destination.ip);
  SocketAddress source{address_of(host), kTunnelPort};
  Duration delay = random_.between(100us, 1ms);
  if (!is_local) {
    if (site != kPublicSite) source = translate_outbound(sites_[site], source.ip, destination);
    delay += sites_[site].latency;
    for (const Site& other : sites_)
      if (other.public_ip == destination.ip) delay += other.latency;
  }
  if (random_.chance(loss_)) return;
  if (has_loss() && random_.chance(0.05)) delay += random_.between(0ms, kMaxExtraDelay);

  loop_.call_after(delay, [this, host, site, is_local, source, destination, deliver = std::move(deliver)] {
    const auto receiver = is_local ? find_host(site, destination) : route_inbound(source, destination);
    if (receiver && !blocked_.contains(std::minmax(host, *receiver))) deliver(*receiver, source);
  });
}

SocketAddress Internet::translate_outbound(Site& site, Ip4 inner, SocketAddress destination) {
  Flow& flow = site.flows[{destination, inner}];
  if (site.nat == Nat::kStablePorts) {
    uint16_t& port = site.stable_ports[inner];
    if (port == 0) port = site.stable_ports.size() == 1 ? kTunnelPort : ++last_port_;
    flow.outer_port = port;
  } else if (flow.expires_at <= loop_.now()) {
    const bool keeps_port = site.nat == Nat::kFirstKeepsPort && !find_flow(site, destination, kTunnelPort);
    flow.outer_port = keeps_port ? kTunnelPort : ++last_port_;
  }
  flow.expires_at = loop_.now() + kFlowTimeout;
  return {site.public_ip, flow.outer_port};
}

std::optional<Ip4> Internet::find_flow(const Site& site, SocketAddress remote, uint16_t outer_port) const {
  for (auto it = site.flows.lower_bound({remote, 0}); it != site.flows.end() && it->first.first == remote;
       ++it)
    if (it->second.outer_port == outer_port && it->second.expires_at > loop_.now()) return it->first.second;
  return std::nullopt;
}

std::optional<int> Internet::route_inbound(SocketAddress source, SocketAddress destination) {
  for (int index = kPublicSite + 1; index < site_count(); ++index) {
    Site& site = sites_[index];
    if (site.public_ip != destination.ip || source.ip == destination.ip) continue;
    const bool is_forwarded = site.forwarded_ip != 0 && destination.port == kTunnelPort;
    const auto inner = find_flow(site, source, destination.port);
    if (!inner && !is_forwarded) continue;
    const Ip4 receiver = inner.value_or(site.forwarded_ip);
    site.flows[{source, receiver}] = {destination.port, loop_.now() + kFlowTimeout};
    return find_host(index, {receiver, kTunnelPort});
  }
  return find_host(kPublicSite, destination);
}

std::optional<int> Internet::find_host(int site, SocketAddress address) const {
  if (address.port != kTunnelPort) return std::nullopt;
  for (const auto& [index, host] : hosts_)
    if (host.site == site && host.ip == address.ip) return index;
  return std::nullopt;
}

}  // namespace panal::path_sim
