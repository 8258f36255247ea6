// Decides which rules Panal needs in iptables' filter table, and where. This code does no I/O.
//
// Panal's rules are in chains of its own. The jumps to them come after the rules of the administrator and of
// other programs, so they override only the firewall's default for traffic that no rule names.
#pragma once
#include <set>

#include "sys/firewall/filter_table.h"

namespace panal::firewall {

constexpr const char* kUserChain = "DOCKER-USER";
constexpr const char* kForwardChain = "PANAL-FORWARD";
constexpr const char* kInputChain = "PANAL-INPUT";
constexpr const char* kDropChain = "PANAL-DROP";

struct FilterSpec {
  bool enabled = true;  // If false, Panal's rules are removed.
  std::set<std::string> interfaces = {};
  std::set<uint16_t> tcp_ports = {}, udp_ports = {};
  bool esp = false;                          // Accept IPsec packets, for encrypted overlay networks.
  bool vrrp = false;                         // Accept the election for the floating address.
  bool drop_others = false;                  // Drop forwarded packets that no other program accepts.
  std::set<std::string> other_bridges = {};  // drop_others exempts the traffic within each of these.
  // Docker sets the FORWARD policy to DROP only if it enables forwarding itself. If this is set, Panal does
  // that for Docker when it stops dropping.
  bool hand_over_to_docker = false;
};

// Returns the edits that make `table` match `spec`, or none if it already does.
std::vector<FilterEdit> reconcile_filter(const FilterTable& table, const FilterSpec& spec);

// The position from 1 of a FORWARD rule that drops all packets before they reach Panal's chain, or 0.
size_t blocking_rule(const FilterTable& table);

// Whether the name is that of a bridge that another container or VM manager, such as Podman or libvirt,
// routes for. Panal does not drop its forwarded traffic. Panal's and Docker's bridges do not count.
bool is_managed_bridge(std::string_view name);

}  // namespace panal::firewall
