// A site is a network of a lab. Every lab has the sites "lan" and "public", which the switch, a network
// namespace, connects without NAT. Each other site is behind a router on the public site. The functions here
// only compute addresses and rules; lab/network.h applies them.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

inline const std::string kLanSite = "lan";  // where nodes start
inline const std::string kPublicSite = "public";
// The name of the switch's network namespace. Commands accept it in place of a node name.
inline const std::string kLabSwitch = "switch";

enum class NatKind {
  kNone,    // the site has no router
  kPlain,   // the router keeps the source port if it is free
  kRandom,  // the router picks a random source port for each destination
};

struct LabSite {
  static constexpr int kMinMtu = 576;
  static constexpr int kMaxMtu = 1500;

  std::string name;
  int number = 0;  // from 1 for a site with a router; it determines the site's addresses
  NatKind nat = NatKind::kNone;
  int mtu = kMaxMtu;             // of the router's uplink
  bool drops_fragments = false;  // also drops packets above the MTU, without an ICMP error
  bool drops_udp = false;

  bool has_router() const { return nat != NatKind::kNone; }
};

// Returns "none", "plain" or "random".
std::string nat_name(NatKind nat);
// Accepts "plain" and "random".
Result<NatKind> parse_nat(const std::string& text);
// Rejects invalid names, and those that commands would mistake for a node or the switch.
Result<> check_site_name(const std::string& name);

// Returns an address in the site's subnet, such as "192.168.1.3" for the number 3.
std::string site_address(const LabSite& site, int node_number);
std::string site_subnet(const LabSite& site);
// Returns the address of the site's router or of the switch, in the site's subnet.
std::string site_gateway(const LabSite& site);
// Returns the address of the site's router on the public site.
std::string router_public_address(const LabSite& site);
// Whether a node at `from` can open a connection to a node at `to`.
bool can_connect(const LabSite& from, const LabSite& to);

// The interfaces of a router.
inline const std::string kRouterUplink = "wan";
inline const std::string kRouterDownlink = "lan";
// Returns the nftables rules of the site's router.
std::string router_rules(const LabSite& site);

}  // namespace panal
