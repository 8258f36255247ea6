#include "sys/network/overlay_sandboxes.h"

#include <algorithm>

#include "sys/netlink/link_kinds.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/neighbors.h"
#include "sys/netlink/rtnl.h"

namespace panal {

// Adds the VXLAN device to the bridge and brings it up. A bridge silently drops a frame that exceeds the MTU
// of its port, whereas VXLAN sends the sender the MTU of the route. The device therefore accepts the frames
// of containers that started with a larger MTU.
static Result<> attach_vxlan(Rtnl& rtnl, int overlay_mtu) {
  TRY(const auto links, rtnl.list_links());
  int mtu = overlay_mtu;
  for (const LinkInfo& link : links)
    if (link.kind == "veth") mtu = std::max(mtu, link.mtu);
  TRYV(rtnl.set_mtu("vxlan0", mtu));
  TRYV(rtnl.set_master("vxlan0", "br0"));
  return rtnl.set_up("vxlan0");
}

// Creates whichever of the sandbox, its bridge and its VXLAN device is missing. Returns true if the VXLAN
// device was already current, up and on the bridge.
static Result<bool> ensure_overlay(const OverlayPlan& plan) {
  if (!is_namespace(plan.sandbox)) TRYV(create_net_namespace(plan.sandbox));
  TRY(const bool existed, ensure_vxlan({.sandbox = plan.sandbox,
                                        .name = "vxlan0",
                                        .vni = plan.vni,
                                        .port = plan.port,
                                        .local_address = plan.underlay_address,
                                        .answers_arp = true}));
  TRY(auto rtnl, Rtnl::enter(plan.sandbox));
  // These settings belong to the sandbox. They are missing without br_netfilter, and only save time.
  for (const char* table : {"iptables", "ip6tables", "arptables"})
    (void)sysctl(std::string("net/bridge/bridge-nf-call-") + table, "0");
  TRYV(rtnl.set_up("lo"));
  TRYV(netlink::add_bridge(rtnl, "br0", /*group=*/0, plan.mtu));
  TRYV(rtnl.set_up("br0"));
  TRY(const auto vxlan, rtnl.find_link("vxlan0"));
  // A device that is down or not on the bridge is new or was changed, so the overlay counts as new.
  if (vxlan && vxlan->is_up && vxlan->master != 0) return existed;
  TRYV(attach_vxlan(rtnl, plan.mtu));
  return false;
}

// Makes the VXLAN device's FDB and neighbor table equal to `peers`, without the peers on the other underlay.
// Returns true if it changed anything.
static Result<bool> program_peers(const OverlayPlan& plan, const std::vector<OverlayPeer>& peers) {
  const Underlay underlay = underlay_of(plan.underlay_address);
  TRY(auto rtnl, Rtnl::enter(plan.sandbox));
  TRY(const auto fdb, netlink::list_fdb(rtnl, "vxlan0"));
  TRY(auto neighbors, netlink::list_neighbors(rtnl, "vxlan0"));
  bool changed = false;
  std::set<netlink::FdbEntry> wanted;
  for (const auto& peer : peers) {
    // A peer on the other underlay is skipped. From the host's namespace, a packet for a tunnel address would
    // go to the default gateway in plain text.
    if (underlay_of(peer.node_address) != underlay) continue;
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
  // The plan is stored first, so that after a failure a repair cannot bring back the device of an earlier
  // one.
  plans_[plan.sandbox] = plan;
  CO_TRY(const bool existed, co_await blocking(loop_, [plan] { return ensure_overlay(plan); }));
  if (existed) co_return true;
  // A new device has no entries. The peers are put back only after success, so that set_peers() does not skip
  // them as programmed.
  if (auto peers = peers_.extract(plan.sandbox)) {
    CO_TRYV(co_await blocking(loop_, [plan, peers = peers.mapped()] { return program_peers(plan, peers); }));
    peers_.insert(std::move(peers));
  }
  co_return false;
}

Task<void> OverlaySandboxes::stop_repairing(Underlay underlay) {
  auto lock = co_await mutex_.lock(loop_);
  std::erase_if(plans_,
                [&](const auto& entry) { return underlay_of(entry.second.underlay_address) == underlay; });
}

Task<Result<>> OverlaySandboxes::remove(OverlayPlan plan) {
  auto lock = co_await mutex_.lock(loop_);
  peers_.erase(plan.sandbox);
  plans_.erase(plan.sandbox);
  auto work = [plan]() -> Result<> {
    if (is_namespace(plan.sandbox)) {
      // The VXLAN socket is in another namespace, so the device is removed before its sandbox.
      TRY(auto rtnl, Rtnl::enter(plan.sandbox));
      TRYV(rtnl.remove("vxlan0"));
    }
    return unpin_namespace(plan.sandbox);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> OverlaySandboxes::set_peers(std::string sandbox, std::vector<OverlayPeer> peers) {
  if (const auto set = peers_.find(sandbox); set != peers_.end() && set->second == peers)
    co_return Result<>{};  // Skip the lock, because starting containers wait for this.
  auto lock = co_await mutex_.lock(loop_);
  const auto found = plans_.find(sandbox);
  if (found == plans_.end()) co_return fail(Code::kNotFound, "the overlay in " + sandbox + " is not set up");
  // The entry stays absent after a failure, so that the next call is not skipped.
  peers_.erase(sandbox);
  CO_TRYV(co_await blocking(loop_, [plan = found->second, peers] { return program_peers(plan, peers); }));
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
  // Only an overlay whose plan and programmed peers are known can be restored.
  if (plan == plans_.end() || peers == peers_.end()) co_return false;
  auto work = [plan = plan->second, peers = peers->second]() -> Result<bool> {
    TRY(const bool existed, ensure_overlay(plan));
    TRY(const bool changed, program_peers(plan, peers));
    return changed || !existed;
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
