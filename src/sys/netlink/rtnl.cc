#include "sys/netlink/rtnl.h"

#include <arpa/inet.h>
#include <linux/fib_rules.h>
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include <array>
#include <cstring>

#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"

namespace panal {

using netlink::Address;
using netlink::Message;
using netlink::parse_address;
using netlink::parse_mac;

Result<Rtnl> Rtnl::open() { return open_protocol(NETLINK_ROUTE); }
Result<Rtnl> Rtnl::open_generic() { return open_protocol(NETLINK_GENERIC); }

Result<Rtnl> Rtnl::enter(const std::string& ns_path) {
  TRY(auto ns, NamespaceGuard::enter(ns_path));
  TRY(Rtnl rtnl, open());
  rtnl.namespace_.emplace(std::move(ns));
  return rtnl;
}

Result<Rtnl> Rtnl::open_protocol(int protocol) {
  mnl_socket* socket = mnl_socket_open2(protocol, SOCK_CLOEXEC);
  if (!socket) return fail(sys_error(errno, "netlink socket"));
  Rtnl out(socket);
  if (mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) < 0) return fail(sys_error(errno, "netlink bind"));
  return out;
}
Rtnl::Rtnl(Rtnl&& other) noexcept
    : namespace_(std::move(other.namespace_)),
      socket_(std::exchange(other.socket_, nullptr)),
      sequence_(other.sequence_) {}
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

Result<> Rtnl::dump(nlmsghdr* message, std::function<void(const nlmsghdr*)> visit) {
  message->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  return query(message, "netlink dump", std::move(visit));
}

Result<> Rtnl::query(nlmsghdr* message, std::string_view what, std::function<void(const nlmsghdr*)> visit) {
  message->nlmsg_seq = ++sequence_;
  if (mnl_socket_sendto(socket_, message, message->nlmsg_len) < 0) return fail(sys_error(errno, what));
  std::vector<char> buffer(32768);
  const auto callback = [](const nlmsghdr* h, void* data) -> int {
    (*static_cast<std::function<void(const nlmsghdr*)>*>(data))(h);
    return MNL_CB_OK;
  };
  for (;;) {
    const ssize_t n = mnl_socket_recvfrom(socket_, buffer.data(), buffer.size());
    if (n < 0) return fail(sys_error(errno, what));
    const int code = mnl_cb_run(buffer.data(), static_cast<size_t>(n), sequence_,
                                mnl_socket_get_portid(socket_), callback, &visit);
    // libmnl returns MNL_CB_STOP at the end of a dump and at an acknowledgment.
    if (code == MNL_CB_STOP) return {};
    if (code < 0) return fail(sys_error(errno, what));
  }
}

Result<Fd> subscribe_to_rtnetlink(uint32_t groups, std::string_view what) {
  Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
  const sockaddr_nl address{.nl_family = AF_NETLINK, .nl_groups = groups};
  if (!socket || ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return fail(sys_error(errno, what));
  return socket;
}

bool drain_notifications(int socket, const std::function<bool(const nlmsghdr*)>& is_relevant) {
  bool changed = false;
  alignas(nlmsghdr) std::array<char, 16384> buffer;
  for (;;) {
    int left = static_cast<int>(::recv(socket, buffer.data(), buffer.size(), MSG_DONTWAIT));
    if (left < 0 && errno == ENOBUFS)
      changed = true;
    else if (left <= 0)
      return changed;
    for (const auto* h = reinterpret_cast<const nlmsghdr*>(buffer.data()); left > 0 && mnl_nlmsg_ok(h, left);
         h = mnl_nlmsg_next(h, &left))
      changed |= is_relevant(h);
  }
}

// ---- Links

namespace {

// A request about the interface with this index.
struct LinkMessage : Message {
  LinkMessage(int type, int index, int flags = 0) : Message(type, flags) { link->ifi_index = index; }
  ifinfomsg* link = body<ifinfomsg>();
};

}  // namespace

// In these functions, `what` describes the change in an error.
static Result<> set_link_attribute(Rtnl& rtnl, const std::string& name, uint16_t attribute, uint32_t value,
                                   std::string_view what) {
  LinkMessage message(RTM_NEWLINK, rtnl.index(name));
  mnl_attr_put_u32(message.header, attribute, value);
  return rtnl.request(message.header, what, name);
}

static Result<> set_link_state(Rtnl& rtnl, const std::string& name, unsigned up_flag, std::string_view what) {
  LinkMessage message(RTM_NEWLINK, rtnl.index(name));
  message.link->ifi_flags = up_flag;
  message.link->ifi_change = IFF_UP;
  return rtnl.request(message.header, what, name);
}

// Enables the IFLA_BRPORT_* attribute `flag` on the bridge port `name`.
static Result<> set_port_flag(Rtnl& rtnl, const std::string& name, uint16_t flag, std::string_view what) {
  LinkMessage message(RTM_SETLINK, rtnl.index(name));
  message.link->ifi_family = AF_BRIDGE;
  nlattr* port = mnl_attr_nest_start(message.header, IFLA_PROTINFO | NLA_F_NESTED);
  mnl_attr_put_u8(message.header, flag, 1);
  mnl_attr_nest_end(message.header, port);
  return rtnl.request(message.header, what, name);
}

// The request selects the interface by its index. If that were 0, the kernel would take IFLA_IFNAME as the
// selector, and would pick an interface that already has the new name.
Result<> Rtnl::move(const std::string& name, int ns, const std::string& new_name) {
  const int at = index(name);
  if (at == 0) return fail(sys_error(ENODEV, "move link", name));
  LinkMessage message(RTM_NEWLINK, at);
  mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(ns));
  mnl_attr_put_strz(message.header, IFLA_IFNAME, new_name.c_str());
  return request(message.header, "move link", name);
}

Result<> Rtnl::rename(const std::string& name, const std::string& new_name) {
  const int at = index(name);
  if (at == 0) return fail(sys_error(ENODEV, "rename link", name));
  LinkMessage message(RTM_NEWLINK, at);
  mnl_attr_put_strz(message.header, IFLA_IFNAME, new_name.c_str());
  return request(message.header, "rename link", name);
}

Result<> Rtnl::remove(const std::string& name) {
  const int at = index(name);
  if (at == 0) return {};
  LinkMessage message(RTM_DELLINK, at);
  return request(message.header, "remove link", name, {ENODEV});
}

static void put_altname(Message& message, const std::string& altname) {
  nlattr* list = mnl_attr_nest_start(message.header, IFLA_PROP_LIST | NLA_F_NESTED);
  mnl_attr_put_strz(message.header, IFLA_ALT_IFNAME, altname.c_str());
  mnl_attr_nest_end(message.header, list);
}

Result<> Rtnl::add_altname(const std::string& name, const std::string& altname) {
  LinkMessage message(RTM_NEWLINKPROP, index(name), NLM_F_CREATE | NLM_F_EXCL | NLM_F_APPEND);
  put_altname(message, altname);
  return request(message.header, "add alternative name " + altname + " to", name);
}

Result<> Rtnl::remove_altname(const std::string& name, const std::string& altname) {
  LinkMessage message(RTM_DELLINKPROP, index(name));
  put_altname(message, altname);
  return request(message.header, "remove alternative name " + altname + " from", name, {ENOENT});
}

Result<> Rtnl::set_up(const std::string& name) { return set_link_state(*this, name, IFF_UP, "set link up"); }
Result<> Rtnl::set_down(const std::string& name) { return set_link_state(*this, name, 0, "set link down"); }

Result<> Rtnl::set_master(const std::string& name, const std::string& master) {
  return set_link_attribute(*this, name, IFLA_MASTER, static_cast<uint32_t>(index(master)), "set master of");
}

Result<> Rtnl::set_mtu(const std::string& name, int mtu) {
  return set_link_attribute(*this, name, IFLA_MTU, static_cast<uint32_t>(mtu), "set mtu of");
}

Result<> Rtnl::disable_gso(const std::string& name) {
  return set_link_attribute(*this, name, IFLA_GSO_MAX_SEGS, 1, "disable segmentation offload on");
}

Result<> Rtnl::set_mac(const std::string& name, const std::string& mac) {
  LinkMessage message(RTM_NEWLINK, index(name));
  mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  return request(message.header, "set address of", name);
}

Result<> Rtnl::set_group(const std::string& name, uint32_t group) {
  return set_link_attribute(*this, name, IFLA_GROUP, group, "set group of");
}

Result<> Rtnl::set_isolated(const std::string& name) {
  return set_port_flag(*this, name, IFLA_BRPORT_ISOLATED, "isolate port");
}

Result<> Rtnl::set_hairpin(const std::string& name) {
  // IFLA_BRPORT_MODE is the kernel's name for hairpin mode.
  return set_port_flag(*this, name, IFLA_BRPORT_MODE, "enable hairpin mode on");
}

static void read_vxlan_option(const nlattr* option, LinkInfo& link) {
  const int type = mnl_attr_get_type(option);
  if (type == IFLA_VXLAN_LOCAL) link.vxlan_local = address_text(option, AF_INET);
  if (type == IFLA_VXLAN_LOCAL6) link.vxlan_local = address_text(option, AF_INET6);
  if (type == IFLA_VXLAN_PORT) link.vxlan_port = ntohs(mnl_attr_get_u16(option));
}

// Reads the link's kind, its VXLAN options and its isolation as a bridge port from IFLA_LINKINFO.
static void read_link_info(const nlattr* info, LinkInfo& link) {
  bool is_bridge_port = false;
  each_nested(info, [&](const nlattr* a) {
    const int type = mnl_attr_get_type(a);
    if (type == IFLA_INFO_KIND) link.kind = mnl_attr_get_str(a);
    if (type == IFLA_INFO_DATA && link.kind == "vxlan")
      each_nested(a, [&](const nlattr* option) { read_vxlan_option(option, link); });
    if (type == IFLA_INFO_SLAVE_KIND) is_bridge_port = std::string_view(mnl_attr_get_str(a)) == "bridge";
    if (type != IFLA_INFO_SLAVE_DATA || !is_bridge_port) return;
    each_nested(a, [&](const nlattr* option) {
      if (mnl_attr_get_type(option) == IFLA_BRPORT_ISOLATED) link.is_isolated = mnl_attr_get_u8(option) != 0;
    });
  });
}

LinkInfo parse_link(const nlmsghdr* message) {
  LinkInfo out;
  const auto* body = static_cast<const ifinfomsg*>(mnl_nlmsg_get_payload(message));
  out.index = static_cast<uint32_t>(body->ifi_index);
  out.is_up = (body->ifi_flags & IFF_UP) != 0;
  each_attribute(message, sizeof(ifinfomsg), [&](const nlattr* a) {
    const int type = mnl_attr_get_type(a);
    if (type == IFLA_IFNAME) out.name = mnl_attr_get_str(a);
    if (type == IFLA_MASTER) out.master = mnl_attr_get_u32(a);
    if (type == IFLA_MTU) out.mtu = static_cast<int>(mnl_attr_get_u32(a));
    if (type == IFLA_GROUP) out.group = mnl_attr_get_u32(a);
    if (type == IFLA_LINKINFO) read_link_info(a, out);
  });
  return out;
}

Result<std::vector<LinkInfo>> Rtnl::list_links() {
  Message message(RTM_GETLINK);
  message.body<ifinfomsg>();
  std::vector<LinkInfo> out;
  TRYV(dump(message.header, [&](const nlmsghdr* h) { out.push_back(parse_link(h)); }));
  return out;
}

Result<std::optional<LinkInfo>> Rtnl::find_link(const std::string& name) {
  std::optional<LinkInfo> out;
  const int at = index(name);
  if (at == 0) return out;
  LinkMessage message(RTM_GETLINK, at);
  TRYV(query(message.header, "read link " + name, [&](const nlmsghdr* h) { out = parse_link(h); }));
  return out;
}

// ---- Addresses and routes

Result<> Rtnl::add_address(const std::string& name, const std::string& cidr) {
  TRY(const Address a, parse_address(cidr));
  Message message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE);
  auto* body = message.body<ifaddrmsg>();
  body->ifa_family = static_cast<uint8_t>(a.family);
  body->ifa_prefixlen = static_cast<uint8_t>(a.prefix);
  body->ifa_index = static_cast<uint32_t>(index(name));
  // Without duplicate address detection, the address is usable at once.
  if (a.family == AF_INET6) body->ifa_flags = IFA_F_NODAD;
  mnl_attr_put(message.header, IFA_LOCAL, a.size(), a.bytes.data());
  mnl_attr_put(message.header, IFA_ADDRESS, a.size(), a.bytes.data());
  // A /31 or /32 subnet has no broadcast address.
  if (a.family == AF_INET && a.prefix < 31) {
    uint32_t ip;
    std::memcpy(&ip, a.bytes.data(), 4);
    const uint32_t broadcast = ip | htonl(0xffffffffu >> a.prefix);
    mnl_attr_put(message.header, IFA_BROADCAST, 4, &broadcast);
  }
  return request(message.header, "add address " + cidr + " to", name, {EEXIST});
}

Result<> Rtnl::remove_address(const std::string& name, const std::string& cidr) {
  TRY(const Address a, parse_address(cidr));
  Message message(RTM_DELADDR);
  auto* body = message.body<ifaddrmsg>();
  body->ifa_family = static_cast<uint8_t>(a.family);
  body->ifa_prefixlen = static_cast<uint8_t>(a.prefix);
  body->ifa_index = static_cast<uint32_t>(index(name));
  mnl_attr_put(message.header, IFA_LOCAL, a.size(), a.bytes.data());
  return request(message.header, "remove address " + cidr + " from", name, {EADDRNOTAVAIL, ENODEV});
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

// Writes the route into an RTM_NEWROUTE or RTM_DELROUTE message.
static Result<> fill_route(Rtnl& rtnl, Message& message, const Route& route) {
  auto* body = message.body<rtmsg>();
  // Without a destination, it is the default route of the gateway's address family.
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
  // This field has only 8 bits, so the attribute RTA_TABLE carries the table's number.
  body->rtm_table = RT_TABLE_UNSPEC;
  body->rtm_protocol = RTPROT_STATIC;
  body->rtm_type = route.blackhole ? RTN_BLACKHOLE : RTN_UNICAST;
  body->rtm_scope = route.link_scope ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
  if (route.onlink) body->rtm_flags = RTNH_F_ONLINK;
  mnl_attr_put_u32(message.header, RTA_TABLE, route.table);
  if (destination.prefix > 0)
    mnl_attr_put(message.header, RTA_DST, destination.size(), destination.bytes.data());
  if (!route.via.empty()) {
    TRY(const Address via, parse_address(route.via));
    mnl_attr_put(message.header, RTA_GATEWAY, via.size(), via.bytes.data());
  }
  if (!route.source.empty()) {
    TRY(const Address source, parse_address(route.source));
    mnl_attr_put(message.header, RTA_PREFSRC, source.size(), source.bytes.data());
  }
  if (!route.device.empty())
    mnl_attr_put_u32(message.header, RTA_OIF, static_cast<uint32_t>(rtnl.index(route.device)));
  if (route.metric) mnl_attr_put_u32(message.header, RTA_PRIORITY, route.metric);
  if (route.mtu) {
    nlattr* metrics = mnl_attr_nest_start(message.header, RTA_METRICS);
    mnl_attr_put_u32(message.header, RTAX_MTU, route.mtu);
    mnl_attr_nest_end(message.header, metrics);
  }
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
    mnl_attr_put_u32(message.header, FRA_FWMASK, rule.is_exact_mark ? UINT32_MAX : rule.mark);
  }
  mnl_attr_put_u32(message.header, FRA_TABLE, rule.table);
  mnl_attr_put_u32(message.header, FRA_PRIORITY, rule.priority);
  if (rule.protocol != 0) mnl_attr_put_u8(message.header, FRA_IP_PROTO, rule.protocol);
  if (const fib_rule_port_range ports{rule.first_source_port, rule.last_source_port};
      ports.start != 0 && ports.end != UINT16_MAX)
    mnl_attr_put(message.header, FRA_SPORT_RANGE, sizeof ports, &ports);
  if (rule.skips_default_route) mnl_attr_put_u32(message.header, FRA_SUPPRESS_PREFIXLEN, 0);
  return request(message.header, "add rule", std::to_string(rule.table), {EEXIST});
}

Result<std::vector<std::string>> Rtnl::routes_through(const std::string& name, int family) {
  Message message(RTM_GETROUTE);
  message.body<rtmsg>()->rtm_family = static_cast<uint8_t>(family);
  std::vector<std::string> out;
  const uint32_t wanted = name.empty() ? 0 : static_cast<uint32_t>(index(name));
  TRYV(dump(message.header, [&](const nlmsghdr* h) {
    const auto* body = static_cast<const rtmsg*>(mnl_nlmsg_get_payload(h));
    // A prefix length of 0 marks a default route.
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

}  // namespace panal
