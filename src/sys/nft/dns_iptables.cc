#include "sys/nft/dns_iptables.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_nat.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/xt_tcpudp.h>
#include <linux/netlink.h>

#include <cstring>
#include <vector>

#include "sys/nft/rule.h"

namespace panal::nft {

namespace {

constexpr const char* kTable = "nat";
constexpr const char* kOutput = "OUTPUT";
constexpr const char* kDockerOutput = "DOCKER_OUTPUT";
constexpr uint32_t kProtocolOffset = 9;  // in the IPv4 header
constexpr uint32_t kDestinationOffset = 16;

in_addr resolver_address() {
  in_addr out{};
  ::inet_pton(AF_INET, "127.0.0.11", &out);
  return out;
}

// iptables understands NAT only as an xtables extension, and its older versions need one for ports too.
class IptablesRule : public Rule {
 public:
  // Every rule starts by matching packets to 127.0.0.11.
  IptablesRule(nlmsghdr* h, const char* chain) : Rule(h, kTable, chain), message_(h) {
    const in_addr resolver = resolver_address();
    load(NFT_PAYLOAD_NETWORK_HEADER, kDestinationOffset, sizeof resolver).equals(&resolver, sizeof resolver);
  }

  // Completes the rule as `-j CHAIN`. Like the rules that iptables writes, it has a counter.
  void jump(const char* chain) {
    expression("counter", [] {});
    expression("immediate", [&] {
      u32(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
      nlattr* value = mnl_attr_nest_start(message_, NFTA_IMMEDIATE_DATA);
      nlattr* verdict = mnl_attr_nest_start(message_, NFTA_DATA_VERDICT);
      u32(NFTA_VERDICT_CODE, static_cast<uint32_t>(NFT_JUMP));
      text(NFTA_VERDICT_CHAIN, chain);
      mnl_attr_nest_end(message_, verdict);
      mnl_attr_nest_end(message_, value);
    });
    end();
  }

  // Completes the rule as `-p PROTOCOL --dport 53 -j DNAT` to kIptablesDnsPort on 127.0.0.11.
  void redirect_port_53(uint8_t protocol) {
    load(NFT_PAYLOAD_NETWORK_HEADER, kProtocolOffset, 1).equals(&protocol, 1);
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
    end();

    // The xtables extensions check the rule's protocol, which the kernel takes from this attribute.
    nlattr* compat = mnl_attr_nest_start(message_, NFTA_RULE_COMPAT);
    u32(NFTA_RULE_COMPAT_PROTO, protocol);
    u32(NFTA_RULE_COMPAT_FLAGS, 0);
    mnl_attr_nest_end(message_, compat);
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
    mnl_attr_put(message_, attribute, bytes.size(), bytes.data());
  }

  nlmsghdr* message_;
};

}  // namespace

Result<> add_dns_iptables_rules() {
  Batch batch;
  batch.add(NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL, Family::kIp, /*max_bytes=*/64,
            [](nlmsghdr* h) { mnl_attr_put_strz(h, NFTA_TABLE_NAME, kTable); });
  for (const char* chain : {kOutput, kDockerOutput})
    batch.add(NFT_MSG_NEWCHAIN, NLM_F_CREATE, Family::kIp, /*max_bytes=*/256, [&](nlmsghdr* h) {
      mnl_attr_put_strz(h, NFTA_CHAIN_TABLE, kTable);
      mnl_attr_put_strz(h, NFTA_CHAIN_NAME, chain);
      // Only OUTPUT is a base chain with a hook. Packets reach DOCKER_OUTPUT through a jump.
      if (chain != kOutput) return;
      mnl_attr_put_strz(h, NFTA_CHAIN_TYPE, "nat");
      nlattr* hook = mnl_attr_nest_start(h, NFTA_CHAIN_HOOK);
      mnl_attr_put_u32(h, NFTA_HOOK_HOOKNUM, htonl(NF_INET_LOCAL_OUT));
      // -100 is the standard priority of destination NAT.
      mnl_attr_put_u32(h, NFTA_HOOK_PRIORITY, htonl(static_cast<uint32_t>(-100)));
      mnl_attr_nest_end(h, hook);
    });
  const auto add_rule = [&batch](auto fill) {
    batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, Family::kIp, /*max_bytes=*/1024, fill);
  };
  add_rule([](nlmsghdr* h) { IptablesRule(h, kOutput).jump(kDockerOutput); });
  for (const uint8_t protocol : {IPPROTO_TCP, IPPROTO_UDP})
    add_rule([protocol](nlmsghdr* h) { IptablesRule(h, kDockerOutput).redirect_port_53(protocol); });

  const auto done = batch.commit();
  if (done || done.error().message_index == 0) return {};  // the first message fails if the table exists
  return fail(wrap("add iptables rules for 127.0.0.11", done.error().error));
}

}  // namespace panal::nft
