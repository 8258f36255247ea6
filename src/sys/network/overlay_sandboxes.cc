#include "sys/network/overlay_sandboxes.h"

#include <fcntl.h>
#include <fmt/format.h>

#include "sys/netlink/link_kinds.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/neighbors.h"
#include "sys/netlink/rtnl.h"

namespace panal {

// Returns true if the overlay already existed.
static Result<bool> create_overlay(const OverlayPlan& plan) {
  if (!is_namespace(plan.sandbox)) TRYV(create_net_namespace(plan.sandbox));
  Fd sandbox(::open(plan.sandbox.c_str(), O_RDONLY | O_CLOEXEC));
  if (!sandbox) return fail(sys_error(errno, "open", plan.sandbox));
  {
    TRY(auto ns, NamespaceGuard::enter(plan.sandbox));
    TRY(auto rtnl, Rtnl::open());
    // These settings belong to the sandbox. They are missing without br_netfilter, and only save time.
    for (const char* table : {"iptables", "ip6tables", "arptables"})
      (void)sysctl(std::string("net/bridge/bridge-nf-call-") + table, "0");
    TRYV(rtnl.set_up("lo"));
    TRYV(netlink::add_bridge(rtnl, "br0", 0, plan.mtu));
    TRYV(rtnl.set_up("br0"));
    if (rtnl.index("vxlan0") != 0) return true;
  }
  TRY(auto rtnl, Rtnl::open());
  // Short enough for an interface name.
  const std::string temporary = fmt::format("panal-vx{:x}", plan.vni);
  TRYV(rtnl.remove(temporary));
  TRYV(netlink::add_vxlan(rtnl, temporary, plan.vni, plan.port, plan.underlay_address, true, ""));
  TRYV(rtnl.move(temporary, sandbox.get(), "vxlan0"));
  TRY(auto ns, NamespaceGuard::enter(plan.sandbox));
  TRY(auto sandbox_rtnl, Rtnl::open());
  TRYV(sandbox_rtnl.set_mtu("vxlan0", plan.mtu));
  TRYV(sandbox_rtnl.set_master("vxlan0", "br0"));
  TRYV(sandbox_rtnl.set_up("vxlan0"));
  return false;
}

// Returns true if it changed anything.
static Result<bool> program_peers(const std::string& sandbox, const std::vector<OverlayPeer>& peers) {
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto fdb, netlink::list_fdb(rtnl, "vxlan0"));
  TRY(auto neighbors, netlink::list_neighbors(rtnl, "vxlan0"));
  bool changed = false;
  std::set<netlink::FdbEntry> wanted;
  for (const auto& peer : peers) {
    wanted.insert({peer.mac, peer.node_address});
    if (!fdb.contains({peer.mac, peer.node_address})) {
      TRYV(netlink::set_fdb(rtnl, "vxlan0", peer.mac, peer.node_address));
      changed = true;
    }
    if (auto it = neighbors.find(peer.address); it == neighbors.end() || it->second != peer.mac) {
      TRYV(netlink::set_neighbor(rtnl, "vxlan0", peer.address, peer.mac));
      changed = true;
    }
    neighbors.erase(peer.address);
  }
  for (const auto& entry : fdb)
    if (!wanted.contains(entry)) {
      TRYV(netlink::remove_fdb(rtnl, "vxlan0", entry.mac, entry.destination));
      changed = true;
    }
  for (const auto& [address, mac] : neighbors) TRYV(netlink::remove_neighbor(rtnl, "vxlan0", address));
  return changed || !neighbors.empty();
}

Task<Result<bool>> OverlaySandboxes::ensure(OverlayPlan plan) {
  auto lock = co_await mutex_.lock(loop_);
  auto existed = co_await blocking(loop_, [plan] { return create_overlay(plan); });
  if (existed.has_value()) plans_[plan.sandbox] = plan;
  co_return existed;
}

Task<Result<>> OverlaySandboxes::remove(OverlayPlan plan) {
  auto lock = co_await mutex_.lock(loop_);
  peers_.erase(plan.sandbox);
  plans_.erase(plan.sandbox);
  auto work = [plan]() -> Result<> {
    if (is_namespace(plan.sandbox)) {
      // The VXLAN socket is in the host's namespace, so the device is removed before its sandbox.
      TRY(auto ns, NamespaceGuard::enter(plan.sandbox));
      TRY(auto rtnl, Rtnl::open());
      TRYV(rtnl.remove("vxlan0"));
    }
    return remove_net_namespace(plan.sandbox);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> OverlaySandboxes::set_peers(std::string sandbox, std::vector<OverlayPeer> peers) {
  if (const auto set = peers_.find(sandbox); set != peers_.end() && set->second == peers)
    co_return Result<>{};  // Skip the lock, because starting containers wait for this.
  auto lock = co_await mutex_.lock(loop_);
  peers_.erase(sandbox);
  CO_TRYV(co_await blocking(loop_, [=] { return program_peers(sandbox, peers); }));
  peers_[sandbox] = std::move(peers);
  co_return Result<>{};
}

std::vector<std::string> OverlaySandboxes::sandboxes() const {
  std::vector<std::string> out;
  out.reserve(plans_.size());
  for (const auto& [sandbox, plan] : plans_) out.push_back(sandbox);
  return out;
}

Task<Result<bool>> OverlaySandboxes::repair(std::string sandbox) {
  auto lock = co_await mutex_.lock(loop_);
  const auto plan = plans_.find(sandbox);
  const auto peers = peers_.find(sandbox);
  if (plan == plans_.end() || peers == peers_.end()) co_return false;
  auto work = [plan = plan->second, peers = peers->second]() -> Result<bool> {
    TRY(const bool existed, create_overlay(plan));
    TRY(const bool changed, program_peers(plan.sandbox, peers));
    return changed || !existed;
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
