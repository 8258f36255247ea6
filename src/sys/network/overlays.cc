// Overlay networks: one sandbox namespace for each, with a bridge and a VXLAN device whose socket stays in
// the node's namespace.
#include <fcntl.h>
#include <fmt/format.h>

#include "sys/firewall/host_firewall.h"
#include "sys/ipsec/xfrm.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/linux_network.h"

namespace panal {

/// True: it was there.
static Result<bool> make_overlay(const OverlayPlan& plan) {
  if (!is_namespace(plan.sandbox)) TRYV(create_net_namespace(plan.sandbox));
  Fd sandbox(::open(plan.sandbox.c_str(), O_RDONLY | O_CLOEXEC));
  if (!sandbox) return fail(sys_error(errno, "open", plan.sandbox));
  {
    TRY(auto inside, InNamespace::enter(plan.sandbox));
    TRY(auto rtnl, Rtnl::open());
    // These settings belong to the sandbox. They are missing without br_netfilter, and only save time.
    for (const char* table : {"iptables", "ip6tables", "arptables"})
      (void)sysctl(std::string("net/bridge/bridge-nf-call-") + table, "0");
    TRYV(rtnl.set_up("lo"));
    TRYV(rtnl.add_bridge("br0", 0, plan.mtu));
    TRYV(rtnl.set_up("br0"));
    if (rtnl.index("vxlan0") != 0) return true;
  }
  TRY(auto rtnl, Rtnl::open());
  const std::string temporary = fmt::format("panal-vx{:x}", plan.vni);  // fits an interface's name
  TRYV(rtnl.remove(temporary));
  TRYV(rtnl.add_vxlan(temporary, plan.vni, plan.port, plan.underlay_address, true, ""));
  TRYV(rtnl.move(temporary, sandbox.get(), "vxlan0"));
  TRY(auto inside, InNamespace::enter(plan.sandbox));
  TRY(auto there, Rtnl::open());
  TRYV(there.set_mtu("vxlan0", plan.mtu));
  TRYV(there.set_master("vxlan0", "br0"));
  TRYV(there.set_up("vxlan0"));
  return false;
}

Task<Result<bool>> LinuxNetwork::ensure_overlay(OverlayPlan plan) {
  auto held = co_await links_mutex_.lock(loop_);
  auto made = co_await blocking(loop_, [plan] { return make_overlay(plan); });
  if (made) overlays_[plan.sandbox] = plan;
  to_guard_.notify(loop_);
  co_return made;
}

Task<Result<>> LinuxNetwork::remove_overlay(OverlayPlan plan) {
  auto held = co_await links_mutex_.lock(loop_);
  peers_.erase(plan.sandbox);
  overlays_.erase(plan.sandbox);
  auto work = [plan]() -> Result<> {
    if (is_namespace(plan.sandbox)) {
      // The VXLAN socket is in the node's namespace, so the device is removed before its sandbox.
      TRY(auto inside, InNamespace::enter(plan.sandbox));
      TRY(auto rtnl, Rtnl::open());
      TRYV(rtnl.remove("vxlan0"));
    }
    return remove_net_namespace(plan.sandbox);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::secure_overlay(OverlaySecurity security) {
  auto held = co_await links_mutex_.lock(loop_);
  secured_[security.port] = security;
  CO_TRYV(co_await blocking(loop_, [security] { return ipsec::secure(security); }));
  firewall_->add_encrypted_port(security.port);
  co_return Result<>{};
}

Task<Result<bool>> LinuxNetwork::mend_security() {
  auto held = co_await links_mutex_.lock(loop_);
  auto next = secured_.upper_bound(last_mended_);
  if (next == secured_.end()) next = secured_.begin();
  if (next == secured_.end()) co_return false;
  last_mended_ = next->first;
  co_return co_await blocking(loop_, [security = next->second] { return ipsec::secure(security); });
}

Task<Result<>> LinuxNetwork::forget_security(uint16_t port) {
  auto held = co_await links_mutex_.lock(loop_);
  secured_.erase(port);
  firewall_->remove_encrypted_port(port);
  co_return co_await blocking(loop_, [port] { return ipsec::forget(port); });
}

/// True: something was not as it is now.
static Result<bool> put_peers(const std::string& sandbox, const std::vector<OverlayPeer>& peers) {
  TRY(auto inside, InNamespace::enter(sandbox));
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto fdb, rtnl.fdb("vxlan0"));
  TRY(auto neighbours, rtnl.neighbours("vxlan0"));
  bool changed = false;
  std::set<FdbEntry> wanted;
  for (const auto& p : peers) {
    wanted.insert({p.mac, p.node_address});
    if (!fdb.contains({p.mac, p.node_address})) {
      TRYV(rtnl.set_fdb("vxlan0", p.mac, p.node_address));
      changed = true;
    }
    if (auto it = neighbours.find(p.address); it == neighbours.end() || it->second != p.mac) {
      TRYV(rtnl.set_neighbour("vxlan0", p.address, p.mac));
      changed = true;
    }
    neighbours.erase(p.address);
  }
  for (const auto& entry : fdb)
    if (!wanted.contains(entry)) {
      TRYV(rtnl.remove_fdb("vxlan0", entry.mac, entry.destination));
      changed = true;
    }
  for (const auto& [address, mac] : neighbours) TRYV(rtnl.remove_neighbour("vxlan0", address));
  return changed || !neighbours.empty();
}

Task<Result<>> LinuxNetwork::set_peers(std::string sandbox, std::vector<OverlayPeer> peers) {
  if (const auto set = peers_.find(sandbox); set != peers_.end() && set->second == peers)
    co_return Result<>{};  // containers wait for this at their start
  auto held = co_await links_mutex_.lock(loop_);
  peers_.erase(sandbox);
  CO_TRYV(co_await blocking(loop_, [=] { return put_peers(sandbox, peers); }));
  peers_[sandbox] = std::move(peers);
  co_return Result<>{};
}

Task<Result<bool>> LinuxNetwork::mend_overlay(std::string sandbox) {
  auto held = co_await links_mutex_.lock(loop_);
  const auto plan = overlays_.find(sandbox);
  const auto peers = peers_.find(sandbox);
  if (plan == overlays_.end() || peers == peers_.end()) co_return false;
  auto work = [plan = plan->second, peers = peers->second]() -> Result<bool> {
    TRY(const bool there, make_overlay(plan));
    TRY(const bool changed, put_peers(plan.sandbox, peers));
    return changed || !there;
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
