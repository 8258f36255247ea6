#include "sys/nft/dns_rules.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_nat.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/xt_tcpudp.h>

#include <cstring>
#include <vector>

#include "sys/nft/rule.h"

namespace panal::nft {

namespace {

constexpr uint32_t kIpv4ProtocolOffset = 9;
// Offsets in the transport header.
constexpr uint32_t kUdpChecksum = 6;
constexpr uint32_t kTcpChecksum = 16;
constexpr uint32_t kIcmpChecksum = 2;
constexpr uint32_t kIcmpQuotedPort = 8 + 20 + 2;  // After the ICMP header, an IP header and the source port.
constexpr uint8_t kIcmpUnreachable = 3;

in_addr resolver_address() {
  in_addr out{};
  ::inet_pton(AF_INET, "127.0.0.11", &out);
  return out;
}

class DnsRule : public Rule {
 public:
  using Rule::Rule;

  // Matches 127.0.0.11 at `offset` of the IP header.
  Rule& resolver_at(uint32_t offset) {
    const in_addr resolver = resolver_address();
    return load(NFT_PAYLOAD_NETWORK_HEADER, offset, sizeof resolver).equals(&resolver, sizeof resolver);
  }
  // Replaces the port `from` at `offset` with `to`, and corrects the checksum at the offset `checksum`.
  void rewrite(uint32_t offset, uint16_t from, uint16_t to, uint32_t checksum) {
    const uint16_t old_port = htons(from);
    const uint16_t new_port = htons(to);
    load(NFT_PAYLOAD_TRANSPORT_HEADER, offset, 2).equals(&old_port, 2);
    expression("immediate", [&] {
      u32(NFTA_IMMEDIATE_DREG, NFT_REG_1);
      data(NFTA_IMMEDIATE_DATA, &new_port, 2);
    });
    expression("payload", [&] {
      u32(NFTA_PAYLOAD_SREG, NFT_REG_1);
      u32(NFTA_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER);
      u32(NFTA_PAYLOAD_OFFSET, offset);
      u32(NFTA_PAYLOAD_LEN, 2);
      u32(NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET);
      u32(NFTA_PAYLOAD_CSUM_OFFSET, checksum);
      u32(NFTA_PAYLOAD_CSUM_FLAGS, 0);
    });
  }
};

// iptables understands NAT only as an xtables extension, and its older versions need one for ports too.
class IptablesRule : public DnsRule {
 public:
  // Every rule starts by matching packets to 127.0.0.11.
  IptablesRule(nlmsghdr* h, const char* table, const char* chain) : DnsRule(h, table, chain) {
    resolver_at(kDestinationAddressOffset);
  }

  // Completes the rule as `-j CHAIN`. Like the rules that iptables writes, it has a counter.
  void jump(const char* chain) {
    expression("counter", [] {});
    verdict(NFT_JUMP, chain);
  }

  // Completes the rule as `-p PROTOCOL --dport 53 -j DNAT` to kIptablesDnsPort on 127.0.0.11.
  void redirect_port_53(uint8_t protocol) {
    protocol_ = protocol;
    load(NFT_PAYLOAD_NETWORK_HEADER, kIpv4ProtocolOffset, 1).equals(&protocol, 1);
    if (protocol == IPPROTO_TCP)
      match("tcp", xt_tcp{.spts = {0, UINT16_MAX}, .dpts = {53, 53}});
    else
      match("udp", xt_udp{.spts = {0, UINT16_MAX}, .dpts = {53, 53}});
    expression("counter", [] {});

    nf_nat_range2 target{};
    target.flags = NF_NAT_RANGE_MAP_IPS | NF_NAT_RANGE_PROTO_SPECIFIED;
    target.min_addr.in = target.max_addr.in = resolver_address();
    target.min_proto.all = target.max_proto.all = htons(kIptablesDnsPort);
    expression("target", [&] {
      text(NFTA_TARGET_NAME, "DNAT");
      u32(NFTA_TARGET_REV, 2);
      info(NFTA_TARGET_INFO, target);
    });
  }

  void end() {
    Rule::end();
    if (protocol_ == 0) return;
    // The xtables extensions check the rule's protocol, which the kernel takes from this attribute.
    nlattr* compat = mnl_attr_nest_start(h_, NFTA_RULE_COMPAT);
    u32(NFTA_RULE_COMPAT_PROTO, protocol_);
    u32(NFTA_RULE_COMPAT_FLAGS, 0);
    mnl_attr_nest_end(h_, compat);
  }

 private:
  template <class T>
  void match(const char* name, const T& options) {
    expression("match", [&] {
      text(NFTA_MATCH_NAME, name);
      u32(NFTA_MATCH_REV, 0);
      info(NFTA_MATCH_INFO, options);
    });
  }

  // xtables pads an extension's options to 8 bytes.
  template <class T>
  void info(uint16_t attribute, const T& options) {
    std::vector<char> bytes((sizeof options + 7) / 8 * 8);
    std::memcpy(bytes.data(), &options, sizeof options);
    mnl_attr_put(h_, attribute, bytes.size(), bytes.data());
  }

  uint8_t protocol_ = 0;
};

}  // namespace

// Creates the table that rewrites port 53 of 127.0.0.11 to the resolver's ports, and back in responses.
// Without `replace`, the first message fails if the table exists. With it, the table is deleted and
// recreated.
static std::expected<void, Batch::Failure> load_rules(uint16_t udp_port, uint16_t tcp_port, bool replace) {
  Ipv4Table table(kDnsTable);
  if (replace) {
    table.create(/*flags=*/0);  // This keeps the deletion from failing if the table does not exist.
    table.remove();
  }
  table.create(replace ? 0 : NLM_F_EXCL);
  table.add_chain("output", Hook{"filter", -350});  // Before any conntrack rules of the container.

  for (const auto& [protocol, port, checksum] :
       {std::tuple{IPPROTO_UDP, udp_port, kUdpChecksum}, {IPPROTO_TCP, tcp_port, kTcpChecksum}}) {
    table.add_rule<DnsRule>("output", [&](DnsRule& rule) {
      rule.resolver_at(kDestinationAddressOffset).protocol(protocol);
      rule.rewrite(kDestinationPortOffset, 53, port, checksum);
    });
    table.add_rule<DnsRule>("output", [&](DnsRule& rule) {
      rule.resolver_at(kSourceAddressOffset).protocol(protocol);
      rule.rewrite(kSourcePortOffset, port, 53, checksum);
    });
  }
  // An ICMP port unreachable error quotes the datagram. The quoted port is rewritten too, so that the client
  // fails fast while no daemon is running.
  table.add_rule<DnsRule>("output", [&](DnsRule& rule) {
    rule.resolver_at(kSourceAddressOffset).protocol(IPPROTO_ICMP);
    rule.load(NFT_PAYLOAD_TRANSPORT_HEADER, /*offset=*/0, 1).equals(&kIcmpUnreachable, 1);
    rule.rewrite(kIcmpQuotedPort, udp_port, 53, kIcmpChecksum);
  });
  return table.batch.commit();
}

// Deleting a table costs an RCU grace period of 10 to 20 ms, so the first attempt assumes that there is none.
Result<> redirect_dns(uint16_t udp_port, uint16_t tcp_port) {
  auto done = load_rules(udp_port, tcp_port, /*replace=*/false);
  // The first message of the batch creates the table, and fails if an earlier daemon has left one.
  if (!done && done.error().message_index == 0) done = load_rules(udp_port, tcp_port, /*replace=*/true);
  if (!done) return fail(wrap("redirect 127.0.0.11:53", done.error().error));
  return {};
}

Result<> add_dns_iptables_rules() {
  Ipv4Table table("nat");
  table.create();
  table.add_chain("OUTPUT", Hook{"nat", kDnatPriority});
  table.add_chain("DOCKER_OUTPUT");
  table.add_rule<IptablesRule>("OUTPUT", [](IptablesRule& rule) { rule.jump("DOCKER_OUTPUT"); });
  for (const uint8_t protocol : {IPPROTO_TCP, IPPROTO_UDP})
    table.add_rule<IptablesRule>("DOCKER_OUTPUT",
                                 [&](IptablesRule& rule) { rule.redirect_port_53(protocol); });

  const auto done = table.batch.commit();
  if (done || done.error().message_index == 0) return {};  // the first message fails if the table exists
  return fail(wrap("add iptables rules for 127.0.0.11", done.error().error));
}

}  // namespace panal::nft
