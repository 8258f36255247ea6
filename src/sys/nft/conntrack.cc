#include "sys/nft/conntrack.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <sys/socket.h>

#include <array>
#include <vector>

#include "sys/netlink/namespaces.h"
#include "sys/nft/batch.h"

namespace panal::nft {

namespace {

struct Tuple {
  std::string source;  // Raw bytes.
  uint8_t protocol = 0;
  uint16_t destination_port = 0;
};

struct Flow {
  uint8_t family = AF_INET;
  std::string original;  // The whole CTA_TUPLE_ORIG attribute.
  std::string zone, id;
  Tuple original_tuple, reply_tuple;
  uint32_t status = 0;
};

// Extracts the source address, the protocol and the destination port from a CTA_TUPLE_ORIG or CTA_TUPLE_REPLY
// attribute.
Tuple tuple_of(const nlattr* attribute) {
  Tuple t;
  each_nested(attribute, [&](const nlattr* part) {
    const int kind = mnl_attr_get_type(part);
    each_nested(part, [&](const nlattr* leaf) {
      const int type = mnl_attr_get_type(leaf);
      if (kind == CTA_TUPLE_IP && (type == CTA_IP_V4_SRC || type == CTA_IP_V6_SRC))
        t.source.assign(static_cast<const char*>(mnl_attr_get_payload(leaf)), mnl_attr_get_payload_len(leaf));
      if (kind == CTA_TUPLE_PROTO && type == CTA_PROTO_NUM) t.protocol = mnl_attr_get_u8(leaf);
      if (kind == CTA_TUPLE_PROTO && type == CTA_PROTO_DST_PORT)
        t.destination_port = ntohs(mnl_attr_get_u16(leaf));
    });
  });
  return t;
}

// Parses one entry of a conntrack dump. The attributes that identify the entry are also kept as raw bytes, so
// that purge() can repeat them in its delete request.
Flow flow_of(const nlmsghdr* h) {
  Flow flow;
  flow.family = static_cast<const nfgenmsg*>(mnl_nlmsg_get_payload(h))->nfgen_family;
  each_attribute(h, sizeof(nfgenmsg), [&](const nlattr* a) {
    const int type = mnl_attr_get_type(a);
    const std::string_view raw(reinterpret_cast<const char*>(a), MNL_ALIGN(a->nla_len));
    if (type == CTA_TUPLE_ORIG) {
      flow.original = raw;
      flow.original_tuple = tuple_of(a);
    }
    if (type == CTA_TUPLE_REPLY) flow.reply_tuple = tuple_of(a);
    if (type == CTA_ZONE) flow.zone = raw;
    if (type == CTA_ID) flow.id = raw;
    if (type == CTA_STATUS) flow.status = ntohl(mnl_attr_get_u32(a));
  });
  return flow;
}

// Deletes the conntrack entries of `family` for which `predicate` returns true.
template <class F>
Result<> purge(Family family, F predicate) {
  std::vector<Flow> flows;
  TRYV(dump(NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET, family, [&](const nlmsghdr* h) {
    Flow flow = flow_of(h);
    if (predicate(flow)) flows.push_back(std::move(flow));
  }));
  if (flows.empty()) return {};
  TRY(const Fd socket, netfilter_socket());
  const sockaddr_nl kernel{.nl_family = AF_NETLINK};
  for (const auto& flow : flows) {
    alignas(8) std::array<char, 512> message;
    const nlmsghdr* h = put_request_header(message.data(), NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE,
                                           NLM_F_ACK, /*sequence=*/1, static_cast<Family>(flow.family));
    // The request names the entry by repeating three attributes of the dump.
    std::string out(message.data(), h->nlmsg_len);
    out += flow.original + flow.zone + flow.id;
    reinterpret_cast<nlmsghdr*>(out.data())->nlmsg_len = static_cast<uint32_t>(out.size());
    if (::sendto(socket.get(), out.data(), out.size(), 0, reinterpret_cast<const sockaddr*>(&kernel),
                 sizeof kernel) < 0)
      return fail(sys_error(errno, "conntrack delete"));
    (void)::recv(socket.get(), message.data(), message.size(), 0);  // The entry may already have expired.
  }
  return {};
}

}  // namespace

Result<> purge_conntrack(const std::set<std::string>& addresses) {
  std::set<std::string> ipv4, ipv6;
  for (const auto& address : addresses) {
    const bool is_ipv6 = address.find(':') != std::string::npos;
    std::string bytes(is_ipv6 ? 16 : 4, '\0');
    if (::inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) != 1)
      return fail(Code::kInvalid, "invalid address: " + address);
    (is_ipv6 ? ipv6 : ipv4).insert(std::move(bytes));
  }
  // The source of the reply tuple is the address after DNAT. Answered TCP connections are kept, so that they
  // can finish.
  const auto purge_from = [](Family family, const std::set<std::string>& wanted) -> Result<> {
    if (wanted.empty()) return {};
    return purge(family, [&](const Flow& f) {
      return wanted.contains(f.reply_tuple.source) &&
             (f.original_tuple.protocol == IPPROTO_UDP || !(f.status & IPS_SEEN_REPLY));
    });
  };
  TRYV(purge_from(Family::kIp, ipv4));
  return purge_from(Family::kIp6, ipv6);
}

Result<> purge_udp_ports(const std::set<uint16_t>& ports) {
  if (ports.empty()) return {};
  return purge(Family::kAny, [&](const Flow& f) {
    return f.original_tuple.protocol == IPPROTO_UDP && ports.contains(f.original_tuple.destination_port);
  });
}

Task<void> purge_conntrack_later(Loop& loop, std::string ns_path, std::set<std::string> addresses) {
  co_await loop.sleep(300ms);
  auto work = [ns_path, addresses]() -> Result<> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    return purge_conntrack(addresses);
  };
  (void)co_await blocking(loop, work);  // The namespace may be gone, and entries also expire.
}

}  // namespace panal::nft
