#include "sys/nft/vip_rules.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netlink.h>

#include "sys/nft/nat_and_filter_tables.h"
#include "sys/nft/refusals.h"
#include "sys/nft/rule.h"

namespace panal::nft {

namespace {

constexpr uint32_t kDestinationAddressOffset = 16;  // In the IPv4 header.
// nft's type IDs, for `nft list`.
constexpr uint32_t kAddressType = 7;
constexpr uint32_t kMarkType = 19;
constexpr uint32_t kTypeBits = 6;
constexpr uint32_t kAfterAddress = NFT_REG32_01;  // The second word of register 1.

class VipRule : public Rule {
 public:
  // Every rule starts by loading the packet's destination address into register 1.
  VipRule(nlmsghdr* h, const char* chain) : Rule(h, kVipTable, chain) {
    load(NFT_PAYLOAD_NETWORK_HEADER, kDestinationAddressOffset, 4);
  }

  // Picks one of the first `slots` slots at random, and translates the virtual IP to that slot's endpoint.
  void dnat_to_endpoint(uint32_t slots) {
    expression("numgen", [&] {
      u32(NFTA_NG_DREG, kAfterAddress);
      u32(NFTA_NG_MODULUS, slots);
      u32(NFTA_NG_TYPE, NFT_NG_RANDOM);
      u32(NFTA_NG_OFFSET, 0);
    });
    lookup(kVipEndpoints, NFT_REG_1);
    expression("nat", [&] {
      u32(NFTA_NAT_TYPE, NFT_NAT_DNAT);
      u32(NFTA_NAT_FAMILY, NFPROTO_IPV4);
      u32(NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
    });
  }
  void goto_service_chain() { lookup(kVipServices, NFT_REG_VERDICT); }
  // Matches a virtual IP that has no endpoints.
  VipRule& match_down() {
    lookup(kVipDown, std::nullopt);
    return *this;
  }
  void reset_tcp() {
    protocol(IPPROTO_TCP);
    expression("reject", [&] { u32(NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST); });
  }
  void reject_unreachable() {
    constexpr uint8_t kPortUnreachable = 3;
    expression("reject", [&] {
      u32(NFTA_REJECT_TYPE, NFT_REJECT_ICMP_UNREACH);
      u8(NFTA_REJECT_ICMP_CODE, kPortUnreachable);
    });
  }

 private:
  // Looks up register 1. A map's value goes to the register `result`; without one, it only tests membership.
  void lookup(const char* set, std::optional<uint32_t> result) {
    expression("lookup", [&] {
      text(NFTA_LOOKUP_SET, set);
      u32(NFTA_LOOKUP_SREG, NFT_REG_1);
      if (result) u32(NFTA_LOOKUP_DREG, *result);
    });
  }
};

struct SetSpec {
  const char* name;
  uint32_t key_type, key_bytes;
  std::optional<uint32_t> data_type = std::nullopt;
};

void put_u32(nlmsghdr* h, uint16_t attribute, uint32_t value) {
  mnl_attr_put_u32(h, attribute, htonl(value));
}

// `number` identifies the set within the batch. With a data type, the set is a map.
void add_set(Batch& batch, uint32_t number, const SetSpec& spec) {
  batch.add(NFT_MSG_NEWSET, NLM_F_CREATE, Family::kIp, 128, [&](nlmsghdr* h) {
    mnl_attr_put_strz(h, NFTA_SET_TABLE, kVipTable);
    mnl_attr_put_strz(h, NFTA_SET_NAME, spec.name);
    put_u32(h, NFTA_SET_ID, number);
    put_u32(h, NFTA_SET_FLAGS, spec.data_type ? NFT_SET_MAP : 0);
    put_u32(h, NFTA_SET_KEY_TYPE, spec.key_type);
    put_u32(h, NFTA_SET_KEY_LEN, spec.key_bytes);
    if (!spec.data_type) return;
    put_u32(h, NFTA_SET_DATA_TYPE, *spec.data_type);
    if (*spec.data_type != NFT_DATA_VERDICT) put_u32(h, NFTA_SET_DATA_LEN, 4);
  });
}

struct Hook {
  const char* type;
  int priority;
  uint32_t number = NF_INET_LOCAL_OUT;
};

// With a hook, this adds a base chain. Without one, packets enter the chain only from another chain.
void add_chain(Batch& batch, const char* name, std::optional<Hook> hook = std::nullopt) {
  batch.add(NFT_MSG_NEWCHAIN, NLM_F_CREATE, Family::kIp, 256, [&](nlmsghdr* h) {
    mnl_attr_put_strz(h, NFTA_CHAIN_TABLE, kVipTable);
    mnl_attr_put_strz(h, NFTA_CHAIN_NAME, name);
    if (!hook) return;
    mnl_attr_put_strz(h, NFTA_CHAIN_TYPE, hook->type);
    nlattr* nest = mnl_attr_nest_start(h, NFTA_CHAIN_HOOK);
    put_u32(h, NFTA_HOOK_HOOKNUM, hook->number);
    put_u32(h, NFTA_HOOK_PRIORITY, static_cast<uint32_t>(hook->priority));
    mnl_attr_nest_end(h, nest);
  });
}

template <class F>
void add_rule(Batch& batch, const char* chain, F fill) {
  batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, Family::kIp, 512, [&](nlmsghdr* h) {
    VipRule rule(h, chain);
    fill(rule);
    rule.end();
  });
}

}  // namespace

Result<bool> create_vip_table() {
  Batch batch;
  batch.add(NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL, Family::kIp, 64,
            [](nlmsghdr* h) { mnl_attr_put_strz(h, NFTA_TABLE_NAME, kVipTable); });
  // The type of a concatenated key packs the types of its fields. The slot has the type of a mark.
  add_set(batch, 1, {kVipEndpoints, kAddressType << kTypeBits | kMarkType, 8, kAddressType});
  add_set(batch, 2, {kVipServices, kAddressType, 4, NFT_DATA_VERDICT});
  add_set(batch, 3, {kVipDown, kAddressType, 4});
  add_refusing_set(batch, 4);
  for_each_slot_count([&](int slots) {
    const std::string name = "n" + std::to_string(slots);
    add_chain(batch, name.c_str());
    add_skip_refusing_rules(batch, name, slots);
    // A transaction is not atomic for a packet that makes two lookups, so the chosen slot may have been
    // removed. A second rule then falls back to slot 0, which always exists.
    for (const int wanted : slots > 1 ? std::vector{slots, 1} : std::vector{1})
      add_rule(batch, name.c_str(),
               [&](VipRule& rule) { rule.dnat_to_endpoint(static_cast<uint32_t>(wanted)); });
  });
  // A container that routes for others, such as a VPN server, gives them the virtual IPs too.
  for (const auto& [chain, hook] :
       {std::pair{"output", NF_INET_LOCAL_OUT}, {"prerouting", NF_INET_PRE_ROUTING}}) {
    add_chain(batch, chain, Hook{"nat", -100, hook});
    add_rule(batch, chain, [](VipRule& rule) { rule.goto_service_chain(); });
  }
  // Packets to a virtual IP without endpoints are rejected, so that clients fail at once.
  for (const auto& [chain, hook] :
       {std::pair{"refuse", NF_INET_LOCAL_OUT}, {"refuse_forward", NF_INET_FORWARD}}) {
    add_chain(batch, chain, Hook{"filter", 0, hook});
    add_rule(batch, chain, [](VipRule& rule) { rule.match_down().reset_tcp(); });
    add_rule(batch, chain, [](VipRule& rule) { rule.match_down().reject_unreachable(); });
  }
  // This chain records endpoints that refuse a connection, which the chains of the services then skip.
  add_chain(batch, "refusals", Hook{"filter", -140, NF_INET_PRE_ROUTING});
  add_refusal_recording_rule(batch);
  const auto done = batch.commit();
  if (done) return true;
  // The first message fails if the table exists.
  if (done.error().message_index == 0) return false;
  return fail(wrap("failed to set up the nftables rules for service virtual IPs", done.error().error));
}

}  // namespace panal::nft
