#include "sys/firewall/other_bridges.h"

#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>

#include <array>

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
    Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
    const sockaddr_nl groups{.nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK};
    if (!socket || ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups) != 0)
      co_return fail(sys_error(errno, "watch network interfaces"));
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

// Reads all pending link notifications, and returns whether the list of bridges may have changed.
bool OtherBridges::read_notifications() {
  bool changed = false;
  alignas(8) std::array<char, 16384> buffer;
  for (;;) {
    int left = static_cast<int>(::recv(notifications_->get(), buffer.data(), buffer.size(), MSG_DONTWAIT));
    // ENOBUFS means that the kernel has dropped notifications.
    if (left < 0 && errno == ENOBUFS)
      changed = true;
    else if (left <= 0)
      return changed;
    for (const auto* h = reinterpret_cast<const nlmsghdr*>(buffer.data()); left > 0 && mnl_nlmsg_ok(h, left);
         h = mnl_nlmsg_next(h, &left)) {
      const LinkInfo link = parse_link(h);
      if (link.kind != "bridge") continue;
      // The list is outdated if it disagrees with the notification on whether this bridge belongs in it.
      changed |= names_.contains(link.name) != (h->nlmsg_type == RTM_NEWLINK && is_other_bridge(link));
    }
  }
}

Task<void> OtherBridges::watch() {
  while (co_await notifications_->readable() != AsyncFd::Ready::kClosed) {
    if (!read_notifications()) continue;
    is_stale_ = true;
    on_change_();
  }
}

}  // namespace panal::firewall
