#include "sys/netlink/rtnl.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/statfs.h>

#include <array>
#include <cstring>

#include "base/text.h"
#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"

namespace panal {

using namespace netlink;

Result<NamespaceGuard> NamespaceGuard::enter(const std::string& path) {
  if (path.empty()) return NamespaceGuard(Fd());
  Fd original(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!original) return fail(sys_error(errno, "open", "/proc/thread-self/ns/net"));
  Fd target(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!target) return fail(sys_error(errno, "open", path));
  if (::setns(target.get(), CLONE_NEWNET) != 0) return fail(sys_error(errno, "setns", path));
  return NamespaceGuard(std::move(original));
}

NamespaceGuard::~NamespaceGuard() {
  if (original_ && ::setns(original_.get(), CLONE_NEWNET) != 0)
    std::abort();  // A pool thread must not continue in the wrong namespace.
}

bool is_namespace(const std::string& path) {
  struct statfs s{};
  return ::statfs(path.c_str(), &s) == 0 && s.f_type == 0x6e736673;  // NSFS_MAGIC
}

Result<> sysctl(const std::string& key, const std::string& value) {
  return write_file("/proc/sys/" + key, value);
}

Result<> ipv6_sysctl(const std::string& interface, const std::string& key, const std::string& value) {
  const std::string directory = "net/ipv6/conf/" + interface;
  return exists("/proc/sys/" + directory) ? sysctl(directory + "/" + key, value) : Result<>{};
}

Result<> create_net_namespace(const std::string& path) {
  Fd file(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0444));
  if (!file) return fail(sys_error(errno, "open", path));
  Fd original(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!original) return fail(sys_error(errno, "open", "/proc/thread-self/ns/net"));
  if (::unshare(CLONE_NEWNET) != 0) return fail(sys_error(errno, "unshare"));
  const int mounted = ::mount("/proc/thread-self/ns/net", path.c_str(), "", MS_BIND, nullptr);
  const int error = errno;
  if (::setns(original.get(), CLONE_NEWNET) != 0) std::abort();
  if (mounted != 0) return fail(sys_error(error, "mount", path));
  return {};
}

Result<> remove_net_namespace(const std::string& path) {
  if (::umount2(path.c_str(), MNT_DETACH) != 0 && errno != EINVAL && errno != ENOENT)
    return fail(sys_error(errno, "umount", path));
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return fail(sys_error(errno, "unlink", path));
  return {};
}

Result<Rtnl> Rtnl::open() {
  mnl_socket* socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
  if (!socket) return fail(sys_error(errno, "netlink socket"));
  Rtnl out(socket);
  if (mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) < 0) return fail(sys_error(errno, "netlink bind"));
  return out;
}
Rtnl::Rtnl(Rtnl&& other) noexcept
    : socket_(std::exchange(other.socket_, nullptr)), sequence_(other.sequence_) {}
Rtnl::~Rtnl() {
  if (socket_) mnl_socket_close(socket_);
}

int Rtnl::index(const std::string& name) { return static_cast<int>(::if_nametoindex(name.c_str())); }

Result<> Rtnl::request(nlmsghdr* message, std::string_view what, const std::string& object,
                       std::initializer_list<int> ignored_errors) {
  message->nlmsg_seq = ++sequence_;
  if (mnl_socket_sendto(socket_, message, message->nlmsg_len) < 0)
    return fail(sys_error(errno, what, object));
  std::array<char, 16384> buffer;
  const ssize_t n = mnl_socket_recvfrom(socket_, buffer.data(), buffer.size());
  if (n < 0) return fail(sys_error(errno, what, object));
  if (mnl_cb_run(buffer.data(), static_cast<size_t>(n), sequence_, mnl_socket_get_portid(socket_), nullptr,
                 nullptr) < 0) {
    const int error = errno;
    for (const int ignored : ignored_errors)
      if (error == ignored) return {};
    return fail(sys_error(error, what, object));
  }
  return {};
}

template <class F>
Result<> Rtnl::dump(nlmsghdr* message, F visit) {
  message->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  message->nlmsg_seq = ++sequence_;
  if (mnl_socket_sendto(socket_, message, message->nlmsg_len) < 0)
    return fail(sys_error(errno, "netlink dump"));
  std::vector<char> buffer(32768);
  const auto callback = [](const nlmsghdr* h, void* data) -> int {
    (*static_cast<F*>(data))(h);
    return MNL_CB_OK;
  };
  for (;;) {
    const ssize_t n = mnl_socket_recvfrom(socket_, buffer.data(), buffer.size());
    if (n < 0) return fail(sys_error(errno, "netlink dump"));
    const int code = mnl_cb_run(buffer.data(), static_cast<size_t>(n), sequence_,
                                mnl_socket_get_portid(socket_), callback, &visit);
    if (code == MNL_CB_STOP) return {};
    if (code < 0) return fail(sys_error(errno, "netlink dump"));
  }
}

Result<> Rtnl::add_address(const std::string& name, const std::string& cidr) {
  TRY(const Address a, parse_address(cidr));
  Message message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE);
  auto* body = message.body<ifaddrmsg>();
  body->ifa_family = static_cast<uint8_t>(a.family);
  body->ifa_prefixlen = static_cast<uint8_t>(a.prefix);
  body->ifa_index = static_cast<uint32_t>(index(name));
  if (a.family == AF_INET6) body->ifa_flags = IFA_F_NODAD;
  mnl_attr_put(message.header, IFA_LOCAL, a.size(), a.bytes.data());
  mnl_attr_put(message.header, IFA_ADDRESS, a.size(), a.bytes.data());
  if (a.family == AF_INET && a.prefix < 31) {
    uint32_t ip;
    std::memcpy(&ip, a.bytes.data(), 4);
    const uint32_t broadcast = ip | htonl(0xffffffffu >> a.prefix);
    mnl_attr_put(message.header, IFA_BROADCAST, 4, &broadcast);
  }
  return request(message.header, "add address " + cidr + " to", name, {EEXIST});
}

static Result<> fill_route(Rtnl& rtnl, Message& message, const Route& route) {
  auto* body = message.body<rtmsg>();
  Address destination;
  destination.prefix = 0;
  if (!route.destination.empty()) {
    TRY(destination, parse_address(route.destination));
  } else if (!route.via.empty()) {
    TRY(const Address via, parse_address(route.via));
    destination.family = via.family;
  }
  body->rtm_family = static_cast<uint8_t>(destination.family);
  body->rtm_dst_len = static_cast<uint8_t>(destination.prefix);
  body->rtm_table = RT_TABLE_UNSPEC;
  body->rtm_protocol = RTPROT_STATIC;
  body->rtm_type = route.unreachable ? RTN_UNREACHABLE : RTN_UNICAST;
  body->rtm_scope = route.link_scope ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
  if (route.onlink) body->rtm_flags = RTNH_F_ONLINK;
  mnl_attr_put_u32(message.header, RTA_TABLE, route.table);
  if (destination.prefix > 0)
    mnl_attr_put(message.header, RTA_DST, destination.size(), destination.bytes.data());
  if (!route.via.empty()) {
    TRY(const Address via, parse_address(route.via));
    mnl_attr_put(message.header, RTA_GATEWAY, via.size(), via.bytes.data());
  }
  if (!route.device.empty())
    mnl_attr_put_u32(message.header, RTA_OIF, static_cast<uint32_t>(rtnl.index(route.device)));
  if (route.metric) mnl_attr_put_u32(message.header, RTA_PRIORITY, route.metric);
  return {};
}

Result<> Rtnl::add_route(const Route& route) {
  Message message(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE);
  TRYV(fill_route(*this, message, route));
  return request(message.header, "add route", route.destination.empty() ? "default" : route.destination,
                 {EEXIST});
}
Result<> Rtnl::remove_route(const Route& route) {
  Message message(RTM_DELROUTE);
  TRYV(fill_route(*this, message, route));
  return request(message.header, "remove route", route.destination, {ESRCH, ENODEV});
}

Result<> Rtnl::add_rule(const PolicyRule& rule) {
  TRY(const Address source, parse_address(rule.source.empty() ? "0.0.0.0/0" : rule.source));
  Message message(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL);
  *message.body<fib_rule_hdr>() = {.family = static_cast<uint8_t>(source.family),
                                   .src_len = static_cast<uint8_t>(source.prefix),
                                   .action = FR_ACT_TO_TBL};
  if (source.prefix > 0) mnl_attr_put(message.header, FRA_SRC, source.size(), source.bytes.data());
  if (rule.mark != 0) {
    mnl_attr_put_u32(message.header, FRA_FWMARK, rule.mark);
    mnl_attr_put_u32(message.header, FRA_FWMASK, rule.mark);
  }
  mnl_attr_put_u32(message.header, FRA_TABLE, rule.table);
  mnl_attr_put_u32(message.header, FRA_PRIORITY, 100);
  return request(message.header, "add rule", std::to_string(rule.table), {EEXIST});
}

Result<> Rtnl::change_neighbor(int type, int family, const std::string& name, const std::string& address,
                               const std::string& mac, bool fdb) {
  Message message(type, type == RTM_NEWNEIGH ? NLM_F_CREATE | NLM_F_REPLACE : 0);
  auto* body = message.body<ndmsg>();
  *body = {.ndm_ifindex = index(name),
           .ndm_state = NUD_PERMANENT,
           .ndm_flags = static_cast<uint8_t>(fdb ? NTF_SELF : 0)};
  std::optional<Address> a;
  if (!address.empty()) {
    TRY(a, parse_address(address));
  }
  body->ndm_family = static_cast<uint8_t>(fdb ? AF_BRIDGE : a ? a->family : family);
  if (a) mnl_attr_put(message.header, NDA_DST, a->size(), a->bytes.data());
  if (!mac.empty()) mnl_attr_put(message.header, NDA_LLADDR, 6, parse_mac(mac).bytes.data());
  if (type == RTM_NEWNEIGH) return request(message.header, "set neighbour " + address + " on", name);
  return request(message.header, "remove neighbour " + address + " on", name, {ENOENT});
}

Result<> Rtnl::set_neighbor(const std::string& name, const std::string& address, const std::string& mac) {
  return change_neighbor(RTM_NEWNEIGH, AF_INET, name, address, mac, false);
}
Result<> Rtnl::remove_neighbor(const std::string& name, const std::string& address) {
  return change_neighbor(RTM_DELNEIGH, AF_INET, name, address, "", false);
}
Result<> Rtnl::set_fdb(const std::string& name, const std::string& mac, const std::string& destination) {
  return change_neighbor(RTM_NEWNEIGH, AF_BRIDGE, name, destination, mac, true);
}
Result<> Rtnl::remove_fdb(const std::string& name, const std::string& mac, const std::string& destination) {
  return change_neighbor(RTM_DELNEIGH, AF_BRIDGE, name, destination, mac, true);
}

static std::string address_text(const nlattr* attribute, int family) {
  char text[INET6_ADDRSTRLEN];
  return ::inet_ntop(family, mnl_attr_get_payload(attribute), text, sizeof text) ? text : "";
}

Result<std::set<FdbEntry>> Rtnl::fdb(const std::string& name) {
  Message message(RTM_GETNEIGH);
  message.body<ndmsg>()->ndm_family = AF_BRIDGE;
  std::set<FdbEntry> out;
  const int wanted = index(name);
  TRYV(dump(message.header, [&](const nlmsghdr* h) {
    const auto* body = static_cast<const ndmsg*>(mnl_nlmsg_get_payload(h));
    if (body->ndm_ifindex != wanted || !(body->ndm_flags & NTF_SELF)) return;
    FdbEntry entry;
    each_attribute(h, sizeof(ndmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == NDA_LLADDR)
        entry.mac = format_mac(static_cast<const uint8_t*>(mnl_attr_get_payload(a)));
      if (mnl_attr_get_type(a) == NDA_DST)
        entry.destination = address_text(a, mnl_attr_get_payload_len(a) == 4 ? AF_INET : AF_INET6);
    });
    if (!entry.destination.empty()) out.insert(entry);
  }));
  return out;
}

Result<std::map<std::string, std::string>> Rtnl::neighbors(const std::string& name) {
  Message message(RTM_GETNEIGH);
  message.body<ndmsg>()->ndm_family = AF_UNSPEC;
  std::map<std::string, std::string> out;
  const int wanted = index(name);
  TRYV(dump(message.header, [&](const nlmsghdr* h) {
    const auto* body = static_cast<const ndmsg*>(mnl_nlmsg_get_payload(h));
    if (body->ndm_ifindex != wanted || !(body->ndm_state & NUD_PERMANENT)) return;
    std::string address, mac;
    each_attribute(h, sizeof(ndmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == NDA_LLADDR)
        mac = format_mac(static_cast<const uint8_t*>(mnl_attr_get_payload(a)));
      if (mnl_attr_get_type(a) == NDA_DST) address = address_text(a, body->ndm_family);
    });
    out[address] = mac;
  }));
  return out;
}

Result<std::vector<std::string>> Rtnl::routes_through(const std::string& name, int family) {
  Message message(RTM_GETROUTE);
  message.body<rtmsg>()->rtm_family = static_cast<uint8_t>(family);
  std::vector<std::string> out;
  const uint32_t wanted = name.empty() ? 0 : static_cast<uint32_t>(index(name));
  TRYV(dump(message.header, [&](const nlmsghdr* h) {
    const auto* body = static_cast<const rtmsg*>(mnl_nlmsg_get_payload(h));
    if (body->rtm_table != RT_TABLE_MAIN || body->rtm_dst_len == 0 || body->rtm_type != RTN_UNICAST) return;
    std::string destination;
    uint32_t device = 0;
    each_attribute(h, sizeof(rtmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == RTA_DST)
        destination = address_text(a, body->rtm_family) + "/" + std::to_string(body->rtm_dst_len);
      if (mnl_attr_get_type(a) == RTA_OIF) device = mnl_attr_get_u32(a);
    });
    if (wanted == 0 || device == wanted) out.push_back(destination);
  }));
  return out;
}
Result<std::vector<std::string>> Rtnl::routes() { return routes_through(""); }

Result<std::vector<std::string>> Rtnl::link_names(const std::string& prefix) {
  Message message(RTM_GETLINK);
  message.body<ifinfomsg>();
  std::vector<std::string> out;
  TRYV(dump(message.header, [&](const nlmsghdr* h) {
    each_attribute(h, sizeof(ifinfomsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) != IFLA_IFNAME) return;
      const std::string name = mnl_attr_get_str(a);
      if (name.starts_with(prefix)) out.push_back(name);
    });
  }));
  return out;
}

Result<std::vector<LinkInfo>> Rtnl::list_links() {
  Message message(RTM_GETLINK);
  message.body<ifinfomsg>();
  std::vector<LinkInfo> out;
  TRYV(dump(message.header, [&](const nlmsghdr* h) { out.push_back(parse_link(h)); }));
  return out;
}

Result<std::map<std::string, std::string>> Rtnl::link_kinds() {
  TRY(const auto link_names, list_links());
  std::map<std::string, std::string> out;
  for (const auto& link : link_names) out[link.name] = link.kind;
  return out;
}

Result<std::vector<std::string>> Rtnl::addresses(const std::string& name) {
  Message message(RTM_GETADDR);
  message.body<ifaddrmsg>();
  std::vector<std::string> out;
  const auto wanted = static_cast<uint32_t>(index(name));
  TRYV(dump(message.header, [&](const nlmsghdr* h) {
    const auto* body = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(h));
    if (body->ifa_index != wanted || body->ifa_scope >= RT_SCOPE_LINK) return;
    std::string local, address;  // If both are present, `address` is the peer's.
    each_attribute(h, sizeof(ifaddrmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == IFA_LOCAL) local = address_text(a, body->ifa_family);
      if (mnl_attr_get_type(a) == IFA_ADDRESS) address = address_text(a, body->ifa_family);
    });
    out.push_back((local.empty() ? address : local) + "/" + std::to_string(body->ifa_prefixlen));
  }));
  return out;
}

}  // namespace panal
