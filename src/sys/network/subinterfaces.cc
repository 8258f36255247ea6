#include "sys/network/subinterfaces.h"

#include <linux/if_link.h>

#include <map>

#include "sys/netlink/link_kinds.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static Result<> add_subinterface(Rtnl& rtnl, const AttachPlan& plan, int container_ns) {
  static const std::map<std::string, uint32_t> kMacvlanModes = {{"private", MACVLAN_MODE_PRIVATE},
                                                                {"vepa", MACVLAN_MODE_VEPA},
                                                                {"bridge", MACVLAN_MODE_BRIDGE},
                                                                {"passthru", MACVLAN_MODE_PASSTHRU}};
  static const std::map<std::string, uint16_t> kIpvlanModes = {
      {"l2", IPVLAN_MODE_L2}, {"l3", IPVLAN_MODE_L3}, {"l3s", IPVLAN_MODE_L3S}};
  static const std::map<std::string, uint16_t> kIpvlanFlags = {
      {"bridge", 0}, {"private", IPVLAN_F_PRIVATE}, {"vepa", IPVLAN_F_VEPA}};
  const ParentPlan& parent = plan.parent;
  if (parent.kind == "macvlan")
    return netlink::add_macvlan(rtnl, plan.host_interface, parent.name, container_ns,
                                kMacvlanModes.at(parent.mode), plan.mac, plan.mtu);
  return netlink::add_ipvlan(rtnl, plan.host_interface, parent.name, container_ns,
                             kIpvlanModes.at(parent.mode), kIpvlanFlags.at(parent.flag), plan.mtu);
}

Result<> attach_to_parent(const AttachPlan& plan, int container_ns) {
  {
    TRY(auto ns, NamespaceGuard::enter(plan.ns_path));
    TRY(auto rtnl, Rtnl::open());
    for (const auto& name : {plan.name, plan.host_interface})  // A daemon crash may have left them behind.
      TRYV(rtnl.remove(name));
  }
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(plan.parent.name) == 0)
    return fail(Code::kInternal,
                "the requested parent interface " + plan.parent.name + " was not found on the Docker host");
  // The interface starts under the temporary `host_interface`, because the kernel may reject a name such as
  // eth0 that also exists on the host.
  TRYV(add_subinterface(rtnl, plan, container_ns));
  TRY(auto ns, NamespaceGuard::enter(plan.ns_path));
  TRY(auto container_rtnl, Rtnl::open());
  TRYV(container_rtnl.rename(plan.host_interface, plan.name));
  // A passthru interface starts with its parent's MAC address, and the parent shares the new one until the
  // container exits.
  return plan.parent.mode == "passthru" ? container_rtnl.set_mac(plan.name, plan.mac) : Result<>{};
}

Result<std::vector<std::string>> subinterfaces_in(const std::string& ns_path) {
  TRY(auto ns, NamespaceGuard::enter(ns_path));
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto kinds, rtnl.link_kinds());
  std::vector<std::string> out;
  for (const auto& [name, kind] : kinds)
    if (kind == "macvlan" || kind == "ipvlan") out.push_back(name);
  return out;
}

Result<> create_vlan_parent(const std::string& name, const std::string& parent, int id) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) != 0) return {};
  if (rtnl.index(parent) == 0)
    return fail(Code::kInvalid, "-o parent interface was not found on the host: " + parent);
  TRYV(netlink::add_vlan(rtnl, name, parent, id));
  return rtnl.set_up(name);
}

Result<> create_dummy_parent(const std::string& name) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) != 0) return {};
  TRYV(netlink::add_dummy(rtnl, name));
  return rtnl.set_up(name);
}

}  // namespace panal
