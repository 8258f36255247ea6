#include "node/address_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/host_port.h"
#include "network/subnet.h"
#include "node/addresses.h"

namespace panal {

using SourceKind = AddressSource::Kind;
using Host = std::vector<InterfaceAddress>;

// Two addresses with this many equal leading bits are assumed to be on the same network.
static constexpr int kSameNetworkBits4 = 24, kSameNetworkBits6 = 64;

const InterfaceAddress* find_address(const Host& host, const std::string& ip) {
  const auto wanted = parse_ip(ip);
  const auto it = std::ranges::find(host, wanted, [](const auto& entry) { return parse_ip(entry.address); });
  return wanted && it != host.end() ? &*it : nullptr;
}

static int common_prefix_length(const std::string& a, const std::string& b) {
  const auto first = parse_ip(a);
  const auto second = parse_ip(b);
  if (!first || !second || first->ipv6 != second->ipv6) return 0;
  int length = first->ipv6 ? 128 : 32;
  for (auto difference = first->value ^ second->value; difference != 0; difference >>= 1) --length;
  return length;
}

// A host gives itself an address in 169.254.0.0/16 while it has no DHCP lease.
static bool is_self_assigned(const std::string& ip) { return ip.starts_with("169.254."); }

static bool is_lan_address(const InterfaceAddress& entry) {
  return !entry.is_point_to_point && !is_engine_bridge(entry.interface, {});
}

// Returns the best replacement for `previous` among the addresses that `accept` admits, or null. That is a
// stable address, and then the one that is most similar to `previous`.
template <class Predicate>
static const InterfaceAddress* best_address(const Host& host, const std::string& previous, Predicate accept) {
  const auto rank = [&](const InterfaceAddress& entry) {
    return std::tuple(!entry.is_temporary, common_prefix_length(entry.address, previous));
  };
  const InterfaceAddress* best = nullptr;
  for (const InterfaceAddress& entry : host) {
    const bool is_usable = is_ipv6_address(entry.address) == is_ipv6_address(previous) &&
                           (!is_self_assigned(entry.address) || is_self_assigned(previous));
    if (is_usable && accept(entry) && (!best || rank(entry) > rank(*best))) best = &entry;
  }
  return best;
}

// Returns `current` if the interface still has it, otherwise its best replacement on that interface, or null.
static const InterfaceAddress* address_on(const Host& host, const std::string& interface,
                                          const std::string& current) {
  if (const auto* kept = find_address(host, current); kept && kept->interface == interface) return kept;
  return best_address(host, current, [&](const auto& entry) { return entry.interface == interface; });
}

// Returns null unless exactly one LAN interface has an address that could replace `current`.
static const InterfaceAddress* address_on_only_interface(const Host& host, const std::string& current) {
  const InterfaceAddress* best = best_address(host, current, is_lan_address);
  const auto is_on_another = [&](const InterfaceAddress& entry) {
    return is_lan_address(entry) && entry.interface != best->interface;
  };
  return best && !best_address(host, current, is_on_another) ? best : nullptr;
}

// Returns the address that replaces a detected one. The node uses another interface than its original one,
// `home`, only while that has no address. It then prefers the LAN interface that routes to the other nodes,
// then its current address, and then the only LAN interface. Returns null if there is none of these.
static const InterfaceAddress* detect_address(const NetworkFacts& facts, const std::string& home,
                                              const std::string& current) {
  if (const auto* at_home = address_on(facts.host, home, current)) return at_home;
  if (const auto* routed = find_address(facts.host, facts.route_source); routed && is_lan_address(*routed))
    if (const auto* found = address_on(facts.host, routed->interface, current)) return found;
  if (const auto* kept = find_address(facts.host, current)) return kept;
  return address_on_only_interface(facts.host, current);
}

std::string pick_resolved_address(const NetworkFacts& facts, const std::string& current) {
  // A host may resolve its own name to all of its addresses. While it is offline, only those of bridges and
  // VPNs are left, and the node must not stay on one of them afterwards.
  const auto rank = [&](const std::string& ip) {
    const InterfaceAddress* local = find_address(facts.host, ip);
    const bool is_on_lan = local && is_lan_address(*local) && !is_self_assigned(ip);
    return std::tuple(local != nullptr, !is_ipv6_address(ip), is_on_lan, ip == current);
  };
  std::string best;
  for (const std::string& ip : facts.resolved) {
    // Many hosts map their own name to a loopback address.
    if (!parse_ip(ip) || is_unspecified_ip(ip) || ip.starts_with("127.") || ip == "::1") continue;
    if (!current.empty() && is_ipv6_address(ip) != is_ipv6_address(current)) continue;
    if (best.empty() || rank(ip) > rank(best)) best = ip;
  }
  return best;
}

// Guesses the source of an address that an older release chose. An address that the host does not have may be
// forwarded to it, so only one on the same network replaces it. On a host with several networks, the user may
// have chosen one of them, so the node stays on that interface. This updates `address` and `source`, and
// leaves both unchanged if the host has neither the address nor one on its network.
static void adopt_unknown(const Host& host, std::string& address, AddressSource& source) {
  if (is_unspecified_ip(address)) {
    source = {SourceKind::kExternal};
    return;
  }
  const InterfaceAddress* found = find_address(host, address);
  if (!found) {
    const int bits = is_ipv6_address(address) ? kSameNetworkBits6 : kSameNetworkBits4;
    found = best_address(host, address, [&](const InterfaceAddress& entry) {
      return common_prefix_length(entry.address, address) >= bits && !is_engine_bridge(entry.interface, {});
    });
    if (!found) return;
    address = found->address;
  }
  const InterfaceAddress* only = address_on_only_interface(host, address);
  source = {only && only->interface == found->interface ? SourceKind::kDetected : SourceKind::kInterface,
            found->interface};
}

// Replaces `address` if its source now leads to another one.
static void follow(const NetworkFacts& facts, std::string& address, AddressSource& source) {
  if (address.empty()) return;
  const InterfaceAddress* found = nullptr;
  switch (source.kind) {
    case SourceKind::kUnknown:
      adopt_unknown(facts.host, address, source);
      break;
    case SourceKind::kDetected:
      found = detect_address(facts, source.name, address);
      break;
    case SourceKind::kInterface:
      found = address_on(facts.host, source.name, address);
      break;
    case SourceKind::kHostName:
      if (std::string ip = pick_resolved_address(facts, address); !ip.empty()) address = std::move(ip);
      break;
    // The user gave this exact address, or it never belonged to the host, so nothing can replace it.
    case SourceKind::kLiteral:
    case SourceKind::kExternal:
      break;
  }
  if (found && parse_ip(found->address) != parse_ip(address)) address = found->address;
}

// Returns an empty string unless the host has lost a literal address and has one that could replace it. A
// host without any is only offline.
static std::string lost_address_error(const NetworkFacts& facts, const std::string& address,
                                      const AddressSource& source, std::string_view flag) {
  if (source.kind != SourceKind::kLiteral || find_address(facts.host, address)) return "";
  const InterfaceAddress* replacement = detect_address(facts, source.name, address);
  if (!replacement) return "";
  return fmt::format(
      "the node no longer has its {0} {1}, and now has {2}; run \"panal swarm update {0} {2}\" on the node, "
      "or give the interface {3} to follow future changes",
      flag, address, replacement->address, replacement->interface);
}

AddressPlan reconcile_addresses(const LocalAddresses& current, const NetworkFacts& facts) {
  AddressPlan plan{current};
  LocalAddresses& next = plan.addresses;
  follow(facts, next.advertise, next.sources.advertise);
  follow(facts, next.data_path, next.sources.data_path);
  follow(facts, next.listen, next.sources.listen);
  // A node that listens only on its advertised address must keep doing so.
  if (current.listen == current.advertise && find_address(facts.host, next.advertise))
    next.listen = next.advertise;

  const SourceKind kind = next.sources.advertise.kind;
  const bool was_local =
      kind == SourceKind::kDetected || kind == SourceKind::kInterface || kind == SourceKind::kLiteral;
  plan.lacks_advertise_address = was_local && !find_address(facts.host, next.advertise);
  plan.lacks_listen_address =
      next.sources.listen.kind != SourceKind::kExternal && !find_address(facts.host, next.listen);

  plan.error = lost_address_error(facts, next.advertise, next.sources.advertise, "--advertise-addr");
  if (plan.error.empty())
    plan.error = lost_address_error(facts, next.data_path, next.sources.data_path, "--data-path-addr");
  if (plan.error.empty())
    plan.error = lost_address_error(facts, next.listen, next.sources.listen, "--listen-addr");
  return plan;
}

}  // namespace panal
