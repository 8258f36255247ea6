#include "network/wireguard/endpoint_search.h"

#include <algorithm>
#include <utility>

#include "network/tunnel_address.h"

namespace panal::wireguard {

// An attempt in round N lasts N times as long, so slow links get their turn in a later round.
static constexpr Duration kFirstAttemptDuration = 1s;
// A host name can have several addresses, and LAN discovery adds another.
static constexpr size_t kMaxHints = 4;

// Returns true for an address in 2000::/3, which needs no NAT.
static bool is_global_ipv6(const IpAddress& address) { return address.ipv6 && address.value >> 125 == 1; }

std::vector<IpSubnet> usable_addresses(const std::vector<std::string>& addresses) {
  static const IpSubnet kUnusable[] = {*parse_subnet("127.0.0.0/8"), *parse_subnet("::1/128"),
                                       *parse_subnet("fe80::/10")};
  std::vector<IpSubnet> result;
  for (const std::string& text : addresses) {
    const auto subnet = parse_subnet(text);
    if (subnet &&
        std::ranges::none_of(kUnusable, [&](const IpSubnet& s) { return s.contains(subnet->base); }))
      result.push_back(*subnet);
  }
  // An offer holds only the first few, and a host can have many temporary IPv6 addresses.
  std::ranges::stable_partition(result, [](const IpSubnet& subnet) { return !subnet.base.ipv6; });
  // Each bridge network adds an IPv4 address, so one place is reserved for a global IPv6 address.
  const auto global = std::ranges::find_if(result, is_global_ipv6, &IpSubnet::base);
  if (global != result.end() && std::cmp_greater_equal(global - result.begin(), kMaxOfferedAddresses))
    std::swap(*global, result[kMaxOfferedAddresses - 1]);
  return result;
}

void EndpointSearch::add_hint(const Endpoint& endpoint) {
  if (std::ranges::count(hints_, endpoint) > 0) return;
  hints_.insert(hints_.begin(), endpoint);
  if (hints_.size() > kMaxHints) hints_.pop_back();
  speed_up();
}

void EndpointSearch::set_advertised(std::optional<Endpoint> endpoint) {
  if (std::exchange(advertised_, endpoint) != endpoint) speed_up();
}

void EndpointSearch::set_peer_addresses(const std::vector<IpAddress>& addresses) {
  if (std::exchange(peer_addresses_, addresses) != addresses) speed_up();
}

void EndpointSearch::set_observed(NodeIndex manager, const Endpoint& endpoint) {
  const auto it = observed_.find(manager);
  if (it != observed_.end() && it->second == endpoint) return;
  // The peer has moved, so the other managers' reports are outdated. They report again with the next message.
  if (it != observed_.end()) observed_.clear();
  observed_[manager] = endpoint;
  speed_up();
}

void EndpointSearch::forget_observed() {
  if (observed_.empty()) return;
  observed_.clear();
  speed_up();
}

void EndpointSearch::set_public_addresses(const std::vector<std::string>& addresses) {
  std::vector<Endpoint> endpoints;
  for (const std::string& address : addresses)
    if (const auto endpoint = parse_endpoint(address)) endpoints.push_back(*endpoint);
  if (std::exchange(public_, endpoints) != endpoints) speed_up();
}

void EndpointSearch::add_working(const Endpoint& endpoint, size_t limit) {
  std::erase_if(working_, [&](const Endpoint& known) { return known.address == endpoint.address; });
  working_.insert(working_.begin(), endpoint);
  if (working_.size() > limit) working_.resize(limit);
}

std::vector<Endpoint> EndpointSearch::candidates(const std::vector<IpSubnet>& local) const {
  std::vector<Endpoint> result;
  const auto add = [&](const std::optional<Endpoint>& endpoint) {
    if (!endpoint || std::ranges::count(result, *endpoint) > 0) return;
    // A peer at another site can have the same private address as this host.
    if (endpoint->port == kTunnelPort && std::ranges::count(local, endpoint->address, &IpSubnet::base) > 0)
      return;
    result.push_back(*endpoint);
  };

  add(last_working());
  for (const Endpoint& hint : hints_) add(hint);
  // The peer's own addresses are tried only if no NAT is in between: on a shared subnet or, further below, if
  // both hosts have a global IPv6 address.
  for (const IpAddress& address : peer_addresses_)
    if (std::ranges::any_of(local, [&](const IpSubnet& subnet) { return subnet.contains(address); }))
      add(Endpoint{address, kTunnelPort});
  add(advertised_);
  for (const auto& [manager, endpoint] : observed_) add(endpoint);
  if (std::ranges::any_of(local, is_global_ipv6, &IpSubnet::base))
    for (const IpAddress& address : peer_addresses_)
      if (is_global_ipv6(address)) add(Endpoint{address, kTunnelPort});
  for (const Endpoint& endpoint : public_) add(endpoint);
  for (const Endpoint& endpoint : working_) add(endpoint);
  return result;
}

void EndpointSearch::restart() {
  tried_.clear();
  earliest_attempt_ = kImmediately;
  speed_up();
}

// Returns to the shortest attempts, and ends the current one as early as it may end.
void EndpointSearch::speed_up() {
  round_ = 1;
  next_attempt_ = std::min(next_attempt_, earliest_attempt_);
}

void EndpointSearch::extend_attempt(MonoTime now) {
  earliest_attempt_ = now + kFirstAttemptDuration;
  next_attempt_ = std::max(next_attempt_, earliest_attempt_);
}

std::optional<Endpoint> EndpointSearch::poll(MonoTime now, const std::vector<IpSubnet>& local,
                                             Duration max_duration, Jitter& jitter) {
  if (now < next_attempt_) return std::nullopt;
  const std::vector<Endpoint> all = candidates(local);
  // The search pauses until a new candidate arrives, which calls speed_up().
  if (all.empty()) {
    next_attempt_ = kNever;
    return std::nullopt;
  }

  std::erase_if(tried_, [&](const Endpoint& e) { return std::ranges::count(all, e) == 0; });
  // The next attempt takes the first candidate that this round has not tried. If there is none, a new round
  // with longer attempts begins.
  auto next =
      std::ranges::find_if(all, [&](const Endpoint& e) { return std::ranges::count(tried_, e) == 0; });
  if (next == all.end()) {
    tried_.clear();
    if (kFirstAttemptDuration * round_ < max_duration) ++round_;
    next = all.begin();
  }
  tried_.push_back(*next);
  // The durations vary at random, because two handshakes that cross both fail.
  earliest_attempt_ = now + jitter.around(kFirstAttemptDuration / 2);
  next_attempt_ = now + jitter.around(std::min(kFirstAttemptDuration * round_, max_duration));
  return *next;
}

}  // namespace panal::wireguard
