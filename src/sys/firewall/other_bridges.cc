#include "sys/firewall/other_bridges.h"

#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>

#include "sys/netlink/rtnl.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal::firewall {

// All of Panal's bridges on the host are in one interface group.
static bool is_other_bridge(const LinkInfo& link) {
  return link.kind == "bridge" && link.group != nft::kBridgeGroup;
}

Result<std::set<std::string>> list_other_bridges() {
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto links, rtnl.list_links());
  std::set<std::string> out;
  for (const auto& link : links)
    if (is_other_bridge(link)) out.insert(link.name);
  return out;
}

Task<Result<std::set<std::string>>> OtherBridges::list() {
  // The subscription precedes the first listing, so that no change between the two is missed.
  if (!notifications_) {
    CO_TRY(Fd socket, subscribe_to_rtnetlink(RTMGRP_LINK, "watch network interfaces"));
    notifications_ = std::make_unique<AsyncFd>(loop_, std::move(socket));
    scope_.spawn(watch());
  }
  // The flag is cleared before the listing, so that a notification that arrives meanwhile sets it again.
  if (!std::exchange(is_stale_, false)) co_return names_;
  auto names = co_await blocking(loop_, list_other_bridges);
  if (names)
    names_ = *names;
  else
    is_stale_ = true;
  co_return names;
}

void OtherBridges::stop() {
  if (notifications_) notifications_->close();
}

Task<void> OtherBridges::watch() {
  // The list is outdated if it disagrees with a notification on whether a bridge belongs in it.
  const auto outdates_list = [this](const nlmsghdr* message) {
    const LinkInfo link = parse_link(message);
    const bool belongs = message->nlmsg_type == RTM_NEWLINK && is_other_bridge(link);
    return link.kind == "bridge" && names_.contains(link.name) != belongs;
  };
  while (co_await notifications_->readable() != AsyncFd::Ready::kClosed) {
    if (!drain_notifications(notifications_->get(), outdates_list)) continue;
    is_stale_ = true;
    on_change_();
  }
}

}  // namespace panal::firewall
