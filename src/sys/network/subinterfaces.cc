#include "sys/network/subinterfaces.h"

#include <linux/if_link.h>

#include <map>

#include "sys/netlink/rtnl.h"
#include "sys/network/linux_network.h"

namespace panal {

static Result<> add_port(Rtnl& rtnl, const AttachPlan& plan, int container) {
  static const std::map<std::string, uint32_t> kMacvlanModes = {{"private", MACVLAN_MODE_PRIVATE},
                                                                {"vepa", MACVLAN_MODE_VEPA},
                                                                {"bridge", MACVLAN_MODE_BRIDGE},
                                                                {"passthru", MACVLAN_MODE_PASSTHRU}};
  static const std::map<std::string, uint16_t> kIpvlanModes = {
      {"l2", IPVLAN_MODE_L2}, {"l3", IPVLAN_MODE_L3}, {"l3s", IPVLAN_MODE_L3S}};
  static const std::map<std::string, uint16_t> kIpvlanFlags = {
      {"bridge", 0}, {"private", IPVLAN_F_PRIVATE}, {"vepa", IPVLAN_F_VEPA}};
  const ParentPlan& p = plan.parent;
  if (p.kind == "macvlan")
    return rtnl.add_macvlan(plan.host_name, p.name, container, kMacvlanModes.at(p.mode), plan.mac, plan.mtu);
  return rtnl.add_ipvlan(plan.host_name, p.name, container, kIpvlanModes.at(p.mode), kIpvlanFlags.at(p.flag),
                         plan.mtu);
}

Result<> plug_onto_parent(const AttachPlan& plan, int container) {
  {
    TRY(auto inside, InNamespace::enter(plan.ns_path));
    TRY(auto rtnl, Rtnl::open());
    for (const auto& name : {plan.name, plan.host_name})  // of a connect that a death of the daemon cut short
      TRYV(rtnl.remove(name));
  }
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(plan.parent.name) == 0)
    return fail(Code::kInternal,
                "the requested parent interface " + plan.parent.name + " was not found on the Docker host");
  TRYV(add_port(rtnl, plan, container));
  TRY(auto inside, InNamespace::enter(plan.ns_path));
  TRY(auto there, Rtnl::open());
  TRYV(there.rename(plan.host_name, plan.name));
  // Born with its parent's address: what it is given here the parent has, too, until the container goes.
  return plan.parent.mode == "passthru" ? there.set_mac(plan.name, plan.mac) : Result<>{};
}

Task<Result<std::vector<std::string>>> LinuxNetwork::on_parents(std::string ns_path) {
  auto work = [ns_path]() -> Result<std::vector<std::string>> {
    TRY(auto inside, InNamespace::enter(ns_path));
    TRY(auto rtnl, Rtnl::open());
    TRY(const auto kinds, rtnl.kinds());
    std::vector<std::string> out;
    for (const auto& [name, kind] : kinds)
      if (kind == "macvlan" || kind == "ipvlan") out.push_back(name);
    return out;
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::ensure_vlan(std::string name, std::string on, int id) {
  auto work = [=]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    if (rtnl.index(name) != 0) return {};
    if (rtnl.index(on) == 0)
      return fail(Code::kInvalid, "-o parent interface was not found on the host: " + on);
    TRYV(rtnl.add_vlan(name, on, id));
    return rtnl.set_up(name);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::ensure_dummy(std::string name) {
  auto work = [name]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    if (rtnl.index(name) != 0) return {};
    TRYV(rtnl.add_dummy(name));
    return rtnl.set_up(name);
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
