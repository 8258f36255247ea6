// Each overlay network has a sandbox namespace with a bridge and a VXLAN device, whose socket stays in the
// host's namespace.
#include <fcntl.h>
#include <fmt/format.h>

#include "sys/firewall/host_firewall.h"
#include "sys/ipsec/xfrm.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/linux_network.h"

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
    TRYV(rtnl.add_bridge("br0", 0, plan.mtu));
    TRYV(rtnl.set_up("br0"));
    if (rtnl.index("vxlan0") != 0) return true;
  }
  TRY(auto rtnl, Rtnl::open());
  // Short enough for an interface name.
  const std::string temporary = fmt::format("panal-vx{:x}", plan.vni);
  TRYV(rtnl.remove(temporary));
  TRYV(rtnl.add_vxlan(temporary, plan.vni, plan.port, plan.underlay_address, true, ""));
  TRYV(rtnl.move(temporary, sandbox.get(), "vxlan0"));
  TRY(auto ns, NamespaceGuard::enter(plan.sandbox));
  TRY(auto sandbox_rtnl, Rtnl::open());
  TRYV(sandbox_rtnl.set_mtu("vxlan0", plan.mtu));
  TRYV(sandbox_rtnl.set_master("vxlan0", "br0"));
  TRYV(sandbox_rtnl.set_up("vxlan0"));
  return false;
}

Task<Result<bool>> LinuxNetwork::ensure_overlay(OverlayPlan plan) {
  auto lock = co_await links_mutex_.lock(loop_);
  auto created = co_await blocking(loop_, [plan] { return create_overlay(plan); });
  if (created) overlays_[plan.sandbox] = plan;
  state_changed_.notify(loop_);
  co_return created;
}

Task<Result<>> LinuxNetwork::remove_overlay(OverlayPlan plan) {
  auto lock = co_await links_mutex_.lock(loop_);
  peers_.erase(plan.sandbox);
  overlays_.erase(plan.sandbox);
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

Task<Result<>> LinuxNetwork::encrypt_overlay(OverlayEncryption encryption) {
  auto lock = co_await links_mutex_.lock(loop_);
  encrypted_[encryption.port] = encryption;
  CO_TRYV(co_await blocking(loop_, [encryption] { return ipsec::reconcile(encryption); }));
  firewall_->add_encrypted_port(encryption.port);
  co_return Result<>{};
}

Task<Result<bool>> LinuxNetwork::repair_encryption() {
  auto lock = co_await links_mutex_.lock(loop_);
  auto next = encrypted_.upper_bound(last_checked_port_);
  if (next == encrypted_.end()) next = encrypted_.begin();
  if (next == encrypted_.end()) co_return false;
  last_checked_port_ = next->first;
  co_return co_await blocking(loop_, [encryption = next->second] { return ipsec::reconcile(encryption); });
}

Task<Result<>> LinuxNetwork::remove_encryption(uint16_t port) {
  auto lock = co_await links_mutex_.lock(loop_);
  encrypted_.erase(port);
  firewall_->remove_encrypted_port(port);
  co_return co_await blocking(loop_, [port] { return ipsec::remove_all(port); });
}

// Returns true if it changed anything.
static Result<bool> program_peers(const std::string& sandbox, const std::vector<OverlayPeer>& peers) {
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto fdb, rtnl.fdb("vxlan0"));
  TRY(auto neighbors, rtnl.neighbors("vxlan0"));
  bool changed = false;
  std::set<FdbEntry> wanted;
  for (const auto& peer : peers) {
    wanted.insert({peer.mac, peer.node_address});
    if (!fdb.contains({peer.mac, peer.node_address})) {
      TRYV(rtnl.set_fdb("vxlan0", peer.mac, peer.node_address));
      changed = true;
    }
    if (auto it = neighbors.find(peer.address); it == neighbors.end() || it->second != peer.mac) {
      TRYV(rtnl.set_neighbor("vxlan0", peer.address, peer.mac));
      changed = true;
    }
    neighbors.erase(peer.address);
  }
  for (const auto& entry : fdb)
    if (!wanted.contains(entry)) {
      TRYV(rtnl.remove_fdb("vxlan0", entry.mac, entry.destination));
      changed = true;
    }
  for (const auto& [address, mac] : neighbors) TRYV(rtnl.remove_neighbor("vxlan0", address));
  return changed || !neighbors.empty();
}

Task<Result<>> LinuxNetwork::set_peers(std::string sandbox, std::vector<OverlayPeer> peers) {
  if (const auto set = peers_.find(sandbox); set != peers_.end() && set->second == peers)
    co_return Result<>{};  // Skip the lock, because starting containers wait for this.
  auto lock = co_await links_mutex_.lock(loop_);
  peers_.erase(sandbox);
  CO_TRYV(co_await blocking(loop_, [=] { return program_peers(sandbox, peers); }));
  peers_[sandbox] = std::move(peers);
  co_return Result<>{};
}

Task<Result<bool>> LinuxNetwork::repair_overlay(std::string sandbox) {
  auto lock = co_await links_mutex_.lock(loop_);
  const auto plan = overlays_.find(sandbox);
  const auto peers = peers_.find(sandbox);
  if (plan == overlays_.end() || peers == peers_.end()) co_return false;
  auto work = [plan = plan->second, peers = peers->second]() -> Result<bool> {
    TRY(const bool existed, create_overlay(plan));
    TRY(const bool changed, program_peers(plan.sandbox, peers));
    return changed || !existed;
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
