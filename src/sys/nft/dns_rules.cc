#include "sys/nft/dns_rules.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>

#include "sys/nft/rule.h"

namespace panal::nft {

namespace {

constexpr const char* kTable = "panal-dns";
// In the IPv4 header.
constexpr uint32_t kSourceAddressOffset = 12;
constexpr uint32_t kDestinationAddressOffset = 16;

class DnsRule : public Rule {
 public:
  explicit DnsRule(nlmsghdr* h) : Rule(h, kTable, "output") {}

  // Matches 127.0.0.11 at `offset` of the IP header.
  DnsRule& address(uint32_t offset) {
    in_addr resolver{};
    ::inet_pton(AF_INET, "127.0.0.11", &resolver);
    load(NFT_PAYLOAD_NETWORK_HEADER, offset, 4).equals(&resolver, 4);
    return *this;
  }
  DnsRule& protocol(uint8_t number) {
    Rule::protocol(number);
    return *this;
  }
  // Matches `value` at `offset` of the transport header.
  DnsRule& byte(uint32_t offset, uint8_t value) {
    load(NFT_PAYLOAD_TRANSPORT_HEADER, offset, 1).equals(&value, 1);
    return *this;
  }
  // Replaces the port `from` at `offset` with `to`, and corrects the checksum at the offset `checksum`.
  DnsRule& rewrite(uint32_t offset, uint16_t from, uint16_t to, uint32_t checksum) {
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
    return *this;
  }
};

}  // namespace

// Creates the table that rewrites port 53 of 127.0.0.11 to the resolver's ports, and back in responses.
// Without `replace`, the first message fails if the table exists. With it, the table is deleted and
// recreated.
static std::expected<void, Batch::Failure> load_rules(uint16_t udp_port, uint16_t tcp_port, bool replace) {
  Batch batch;
  const auto table = [&](int type, int flags) {
    batch.add(type, flags, Family::kIp, 64,
              [](nlmsghdr* h) { mnl_attr_put_strz(h, NFTA_TABLE_NAME, kTable); });
  };
  // Creating the table first keeps the deletion from failing if it does not exist.
  if (replace) {
    table(NFT_MSG_NEWTABLE, NLM_F_CREATE);
    table(NFT_MSG_DELTABLE, 0);
    table(NFT_MSG_NEWTABLE, NLM_F_CREATE);
  } else
    table(NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL);
  batch.add(NFT_MSG_NEWCHAIN, NLM_F_CREATE, Family::kIp, 256, [](nlmsghdr* h) {
    mnl_attr_put_strz(h, NFTA_CHAIN_TABLE, kTable);
    mnl_attr_put_strz(h, NFTA_CHAIN_NAME, "output");
    mnl_attr_put_strz(h, NFTA_CHAIN_TYPE, "filter");
    nlattr* hook = mnl_attr_nest_start(h, NFTA_CHAIN_HOOK);
    mnl_attr_put_u32(h, NFTA_HOOK_HOOKNUM, htonl(NF_INET_LOCAL_OUT));
    mnl_attr_put_u32(h, NFTA_HOOK_PRIORITY,
                     htonl(static_cast<uint32_t>(-350)));  // Before any conntrack rules of the container.
    mnl_attr_nest_end(h, hook);
  });
  const auto rule = [&](auto fill) {
    batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, Family::kIp, 1400, [&](nlmsghdr* h) {
      DnsRule r(h);
      fill(r);
      r.end();
    });
  };
  // These are offsets in the transport header, where the source port is at 0 and the destination port at 2.
  constexpr uint32_t kUdpChecksum = 6;
  constexpr uint32_t kTcpChecksum = 16;
  constexpr uint32_t kIcmpChecksum = 2;
  rule([&](DnsRule& r) {
    r.address(kDestinationAddressOffset)
        .protocol(IPPROTO_UDP)
        .rewrite(/*offset=*/2, 53, udp_port, kUdpChecksum);
  });
  rule([&](DnsRule& r) {
    r.address(kDestinationAddressOffset)
        .protocol(IPPROTO_TCP)
        .rewrite(/*offset=*/2, 53, tcp_port, kTcpChecksum);
  });
  rule([&](DnsRule& r) {
    r.address(kSourceAddressOffset).protocol(IPPROTO_UDP).rewrite(/*offset=*/0, udp_port, 53, kUdpChecksum);
  });
  rule([&](DnsRule& r) {
    r.address(kSourceAddressOffset).protocol(IPPROTO_TCP).rewrite(/*offset=*/0, tcp_port, 53, kTcpChecksum);
  });
  // An ICMP port unreachable error quotes the datagram. The quoted port is rewritten too, so that the client
  // fails fast while no daemon is running.
  // The port follows the ICMP header, the quoted IP header and the source port. ICMP type 3 is "unreachable".
  constexpr uint32_t kQuotedPort = 8 + 20 + 2;
  rule([&](DnsRule& r) {
    r.address(kSourceAddressOffset)
        .protocol(IPPROTO_ICMP)
        .byte(/*offset=*/0, /*value=*/3)
        .rewrite(kQuotedPort, udp_port, 53, kIcmpChecksum);
  });
  return batch.commit();
}

// Deleting a table costs an RCU grace period of 10 to 20 ms, so the first attempt assumes that there is none.
Result<> redirect_dns(uint16_t udp_port, uint16_t tcp_port) {
  auto done = load_rules(udp_port, tcp_port, /*replace=*/false);
  // The first message of the batch creates the table, and fails if an earlier daemon has left one.
  if (!done && done.error().message_index == 0) done = load_rules(udp_port, tcp_port, /*replace=*/true);
  if (!done) return fail(wrap("redirect 127.0.0.11:53", done.error().error));
  return {};
}

}  // namespace panal::nft
