// The swarm's floating address: an IPv4 address on a LAN that one node holds at a time. The nodes elect the
// holder with VRRP, so it moves without a manager.
#pragma once
#include <array>
#include <cstdint>
#include <string>

#include "model/enum_names.h"

namespace panal {

struct FloatingAddress {
  std::string address;     // "192.168.1.240"
  std::string subnet;      // "192.168.1.0/24"
  uint32_t router_id = 0;  // VRRP's virtual router ID, from 1 to 255
  bool operator==(const FloatingAddress&) const = default;
};

// The candidates are the nodes that take part in the election.
constexpr uint32_t kMaxAddressCandidates = 8;

// What the leader sends to each node that may hold the address.
struct AddressAssignment {
  FloatingAddress floating;
  // The node's place among the candidates, from 1. With 0, it may only keep an address that it holds.
  uint32_t rank = 0;
  bool runs_proxy = true;
  bool operator==(const AddressAssignment&) const = default;
};

enum class AddressRole { kStarting, kStandby, kHolder, kOffSubnet, kNoKeepalived, kInUse, kFailed };

inline constexpr std::array<std::string_view, 7> kAddressRoleNames = {
    "starting", "standby", "holder", "off-subnet", "no-keepalived", "in-use", "failed"};
inline std::string_view name_of(AddressRole role) { return kAddressRoleNames[static_cast<size_t>(role)]; }
inline bool from_name(std::string_view name, AddressRole& role) {
  if (!find_enum(kAddressRoleNames, name, role)) role = AddressRole::kFailed;
  return true;
}

// What a candidate or the holder reports.
struct AddressFacts {
  std::string address;
  AddressRole role = AddressRole::kStarting;
  std::string error = {};           // why the node cannot hold the address
  std::string priority_fault = {};  // what is wrong with the priority that a holder advertises
  bool operator==(const AddressFacts&) const = default;
};

template <class A>
void fields(A& a, FloatingAddress& floating) {
  a("Address", floating.address);
  a("Subnet", floating.subnet);
  a("RouterID", floating.router_id);
}
template <class A>
void fields(A& a, AddressAssignment& assignment) {
  fields(a, assignment.floating);
  a("Rank", assignment.rank);
  a("Proxy", assignment.runs_proxy);
}
template <class A>
void fields(A& a, AddressFacts& facts) {
  a("Address", facts.address);
  a("Role", facts.role);
  a.opt("Error", facts.error);
  a.opt("PriorityFault", facts.priority_fault);
}

}  // namespace panal
