#include "sys/network/bridge_address_watch.h"

#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include <algorithm>
#include <array>

#include "base/log.h"
#include "sys/netlink/rtnl.h"

namespace panal {

// Lets the other program finish, and bounds the CPU use if it keeps interfering.
static constexpr Duration kAddressRepairDelay = 500ms;

Result<> BridgeAddressWatch::start() {
  TRY(Fd socket,
      subscribe_to_rtnetlink(RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR, "watch the bridges' addresses"));
  notifications_ = std::make_unique<AsyncFd>(loop_, std::move(socket));
  scope_.spawn(watch());
  return {};
}

void BridgeAddressWatch::stop() {
  if (notifications_) notifications_->close();
}

Task<void> BridgeAddressWatch::remove(std::string bridge) {
  const auto lock = co_await repair_mutex_.lock(loop_);
  gateways_.erase(bridge);
}

// Returns true if an address was missing. A bridge that is gone is not created again.
static Result<bool> restore_gateways(const std::string& bridge, const std::vector<std::string>& gateways) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(bridge) == 0) return false;
  TRY(const auto present, rtnl.addresses(bridge));
  const auto is_present = [&](const std::string& gateway) {
    return std::ranges::find(present, gateway) != present.end();
  };
  if (std::ranges::all_of(gateways, is_present)) return false;
  TRYV(rtnl.set_up(bridge));
  for (const auto& gateway : gateways) TRYV(rtnl.add_address(bridge, gateway));
  return true;
}

static void restore_all_gateways(const BridgeAddressWatch::Gateways& all) {
  for (const auto& [bridge, gateways] : all) {
    const Result<bool> restored = restore_gateways(bridge, gateways);
    if (!restored)
      log::error("failed to restore a bridge's address",
                 {{"bridge", bridge}, {"error", restored.error().message}});
    else if (*restored)
      log::warn("restored a bridge's address that another program removed", {{"bridge", bridge}});
  }
}

Task<void> BridgeAddressWatch::watch() {
  const auto removes_bridge_address = [this](const nlmsghdr* message) {
    const auto* address = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(message));
    std::array<char, IF_NAMESIZE> name;
    // Each container's interface also has a link-local address, which is removed with it.
    return message->nlmsg_type == RTM_DELADDR && address->ifa_scope < RT_SCOPE_LINK &&
           ::if_indextoname(address->ifa_index, name.data()) && gateways_.contains(name.data());
  };
  while (co_await notifications_->readable() != AsyncFd::Ready::kClosed) {
    if (!drain_notifications(notifications_->get(), removes_bridge_address)) continue;
    co_await loop_.sleep(kAddressRepairDelay);
    const auto lock = co_await repair_mutex_.lock(loop_);
    auto work = [gateways = gateways_] {
      restore_all_gateways(gateways);
      return true;
    };
    co_await blocking(loop_, work);
  }
}

}  // namespace panal
