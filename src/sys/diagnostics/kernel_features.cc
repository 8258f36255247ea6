#include "sys/diagnostics/kernel_features.h"

#include <linux/if_link.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>

#include <thread>

#include "base/fd.h"
#include "sys/netlink/message.h"

namespace panal {

// Returns the errno of the request, or 0.
static int netlink_error(int protocol, const nlmsghdr* request) {
  const Fd fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol));
  if (!fd || ::send(fd.get(), request, request->nlmsg_len, 0) < 0) return errno;
  struct {
    nlmsghdr header;
    nlmsgerr error;
  } response{};
  if (::recv(fd.get(), &response, sizeof response, MSG_DONTWAIT) < 0) return errno;
  return response.header.nlmsg_type == NLMSG_ERROR ? -response.error.error : 0;
}

// Tries to create an interface of this kind, and returns true if the kernel does not know the kind. A known
// kind may reject the request because it has no parameters, but with another error.
static bool lacks_interface_kind(const std::string& kind) {
  netlink::Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  nlattr* info = mnl_attr_nest_start(message.header, IFLA_LINKINFO);
  mnl_attr_put_strz(message.header, IFLA_INFO_KIND, kind.c_str());
  mnl_attr_nest_end(message.header, info);
  return netlink_error(NETLINK_ROUTE, message.header) == EOPNOTSUPP;
}

static bool lacks_nftables() {
  netlink::Message message(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN);
  message.body<nfgenmsg>();
  const int error = netlink_error(NETLINK_NETFILTER, message.header);
  // EPROTONOSUPPORT means that the kernel has no netfilter sockets. The other two errors reject the request.
  return error == EPROTONOSUPPORT || error == EINVAL || error == EOPNOTSUPP;
}

static bool lacks_overlayfs() {
  const Fd context(::fsopen("overlay", FSOPEN_CLOEXEC));
  return !context && errno == ENODEV;
}

std::set<std::string> missing_kernel_features(const std::vector<std::string>& interface_kinds) {
  std::set<std::string> missing;
  // The namespace and its interfaces disappear with the thread.
  std::thread([&] {
    if (::unshare(CLONE_NEWNET) != 0) return;
    for (const auto& kind : interface_kinds)
      if (lacks_interface_kind(kind)) missing.insert(kind);
    if (lacks_nftables()) missing.insert("nf_tables");
    if (lacks_overlayfs()) missing.insert("overlay");
  }).join();
  return missing;
}

bool has_mount_setattr() {
  // The kernel rejects the size of 0 before it checks any permission.
  mount_attr attributes{};
  return ::mount_setattr(-1, "", 0, &attributes, 0) != 0 && errno == EINVAL;
}

}  // namespace panal
