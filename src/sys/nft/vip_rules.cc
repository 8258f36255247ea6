#include "sys/nft/vip_rules.h"

#include <array>
#include <vector>

#include "sys/nft/elements.h"
#include "sys/nft/nat_and_filter_tables.h"
#include "sys/nft/rule.h"

namespace panal::nft {

namespace {

// The set of the {address, TCP port} pairs that recently refused a connection.
constexpr const char* kRefusing = "refusing";
constexpr uint64_t kRefusalTimeoutMs = 5000;  // Long enough for the managers to notice a failed task.
// Of register 1. Both words together form the key of a lookup.
constexpr uint32_t kSecondWord = NFT_REG32_01;
// In the TCP header.
constexpr uint32_t kSequenceOffset = 4;
constexpr uint32_t kFlagsOffset = 13;
// TCP flags.
constexpr uint8_t kSynRstAck = 0x16;
constexpr uint8_t kRstAck = 0x14;
constexpr uint8_t kReply = 1;  // IP_CT_DIR_REPLY
// nft's type IDs, for `nft list`. The type of a concatenated key packs the types of its fields.
constexpr uint32_t kAddressType = 7;
constexpr uint32_t kPortType = 13;
constexpr uint32_t kMarkType = 19;
constexpr uint32_t kTypeBits = 6;

// One attempt chooses randomly among `slots` slots, starting at `first`.
struct SlotRange {
  int slots, first = 0;
};

// Returns the attempts to find an endpoint that has not refused, one for each rule. A single endpoint needs
// none. With few endpoints, a random attempt is followed by one for each endpoint. With many, two random
// attempts rarely both hit a refusing one.
std::vector<SlotRange> attempts_for(int slots) {
  constexpr int kMaxExhaustiveSlots = 6;
  std::vector<SlotRange> out;
  if (slots == 1) return out;
  out.push_back({slots});
  if (slots > kMaxExhaustiveSlots) {
    out.push_back({slots});
    return out;
  }
  for (int slot = 0; slot < slots; ++slot) out.push_back({1, slot});
  return out;
}

class VipRule : public Rule {
 public:
  using Rule::Rule;

  void goto_service_chain() { load_destination().lookup(kVipServices, NFT_REG_VERDICT); }
  // Picks a random slot of `range`, and loads the address of its endpoint into register 1.
  VipRule& choose_endpoint(SlotRange range) {
    load_destination().expression("numgen", [&] {
      u32(NFTA_NG_DREG, kSecondWord);
      u32(NFTA_NG_MODULUS, static_cast<uint32_t>(range.slots));
      u32(NFTA_NG_TYPE, NFT_NG_RANDOM);
      u32(NFTA_NG_OFFSET, static_cast<uint32_t>(range.first));
    });
    return lookup(kVipEndpoints, NFT_REG_1);
  }
  // Matches unless the endpoint has recently refused a connection to the packet's port.
  VipRule& unless_refusing() {
    load(NFT_PAYLOAD_TRANSPORT_HEADER, kDestinationPortOffset, 2, kSecondWord);
    return lookup(kRefusing, std::nullopt, NFT_LOOKUP_F_INV);
  }
  void dnat_to_endpoint() {
    expression("nat", [&] {
      u32(NFTA_NAT_TYPE, NFT_NAT_DNAT);
      u32(NFTA_NAT_FAMILY, NFPROTO_IPV4);
      u32(NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
    });
  }

  // Matches a virtual IP that has no endpoints.
  VipRule& match_down() { return load_destination().lookup(kVipDown, std::nullopt); }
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

  // Matches the reset that a kernel sends for a SYN to a closed port. Its sequence number is 0, unlike that
  // of a reset in an established connection.
  void match_refusal() {
    protocol(IPPROTO_TCP);
    // RST and ACK must be set, and SYN must not be.
    load(NFT_PAYLOAD_TRANSPORT_HEADER, kFlagsOffset, 1);
    expression("bitwise", [&] {
      const uint8_t zero = 0;
      u32(NFTA_BITWISE_SREG, NFT_REG_1);
      u32(NFTA_BITWISE_DREG, NFT_REG_1);
      u32(NFTA_BITWISE_LEN, 1);
      data(NFTA_BITWISE_MASK, &kSynRstAck, 1);
      data(NFTA_BITWISE_XOR, &zero, 1);
    });
    equals(&kRstAck, 1);
    const uint32_t zero_sequence = 0;
    load(NFT_PAYLOAD_TRANSPORT_HEADER, kSequenceOffset, 4).equals(&zero_sequence, sizeof zero_sequence);
    // The packet must travel in the reply direction, from the task to the client.
    expression("ct", [&] {
      u32(NFTA_CT_DREG, NFT_REG_1);
      u32(NFTA_CT_KEY, NFT_CT_DIRECTION);
    });
    equals(&kReply, 1);
  }
  // Adds the packet's source address and port to the set of recent refusals, or renews their timeout.
  void record_sender() {
    load(NFT_PAYLOAD_NETWORK_HEADER, kSourceAddressOffset, 4);
    load(NFT_PAYLOAD_TRANSPORT_HEADER, kSourcePortOffset, 2, kSecondWord);
    expression("dynset", [&] {
      text(NFTA_DYNSET_SET_NAME, kRefusing);
      u32(NFTA_DYNSET_OP, NFT_DYNSET_OP_UPDATE);
      u32(NFTA_DYNSET_SREG_KEY, NFT_REG_1);
    });
  }

 private:
  VipRule& load_destination() {
    load(NFT_PAYLOAD_NETWORK_HEADER, kDestinationAddressOffset, 4);
    return *this;
  }
  // Looks up register 1. A map's value goes to the register `result`; without one, it only tests membership.
  VipRule& lookup(const char* set, std::optional<uint32_t> result, uint32_t flags = 0) {
    expression("lookup", [&] {
      text(NFTA_LOOKUP_SET, set);
      u32(NFTA_LOOKUP_SREG, NFT_REG_1);
      if (result) u32(NFTA_LOOKUP_DREG, *result);
      if (flags != 0) u32(NFTA_LOOKUP_FLAGS, flags);
    });
    return *this;
  }
};

struct SetSpec {
  const char* name;
  uint32_t key_type, key_bytes;                      // Each field of a key is padded to 4 bytes.
  std::optional<uint32_t> data_type = std::nullopt;  // Makes the set a map.
  uint64_t timeout_ms = 0;                           // Lets rules add elements, which expire.
};

// `number` identifies the set within the batch.
void add_set(Batch& batch, uint32_t number, const SetSpec& spec) {
  batch.add(NFT_MSG_NEWSET, NLM_F_CREATE, Family::kIp, 160, [&](nlmsghdr* h) {
    mnl_attr_put_strz(h, NFTA_SET_TABLE, kVipTable);
    mnl_attr_put_strz(h, NFTA_SET_NAME, spec.name);
    put_u32(h, NFTA_SET_ID, number);
    put_u32(h, NFTA_SET_FLAGS,
            spec.data_type    ? NFT_SET_MAP
            : spec.timeout_ms ? NFT_SET_TIMEOUT | NFT_SET_EVAL
                              : 0);
    put_u32(h, NFTA_SET_KEY_TYPE, spec.key_type);
    put_u32(h, NFTA_SET_KEY_LEN, spec.key_bytes);
    if (spec.timeout_ms) mnl_attr_put_u64(h, NFTA_SET_TIMEOUT, htobe64(spec.timeout_ms));
    if (!spec.data_type) return;
    put_u32(h, NFTA_SET_DATA_TYPE, *spec.data_type);
    if (*spec.data_type != NFT_DATA_VERDICT) put_u32(h, NFTA_SET_DATA_LEN, 4);
  });
}

// Adds the chain that picks the endpoint for a service with this many slots.
void add_service_chain(Ipv4Table& table, int slots) {
  const std::string chain = "n" + std::to_string(slots);
  table.add_chain(chain.c_str());
  for (const SlotRange range : attempts_for(slots))
    table.add_rule<VipRule>(chain.c_str(), [&](VipRule& rule) {
      rule.protocol(IPPROTO_TCP);
      rule.choose_endpoint(range).unless_refusing().dnat_to_endpoint();
    });
  // A transaction is not atomic for a packet that makes two lookups, so the chosen slot may have been
  // removed. A second rule then falls back to slot 0, which always exists.
  for (const int wanted : slots > 1 ? std::vector{slots, 1} : std::vector{1})
    table.add_rule<VipRule>(chain.c_str(),
                            [&](VipRule& rule) { rule.choose_endpoint({wanted}).dnat_to_endpoint(); });
}

}  // namespace

Result<bool> create_vip_table() {
  Ipv4Table table(kVipTable);
  table.create();
  // The slot has the type of a mark.
  add_set(table.batch, 1, {kVipEndpoints, kAddressType << kTypeBits | kMarkType, 8, kAddressType});
  add_set(table.batch, 2, {kVipServices, kAddressType, 4, NFT_DATA_VERDICT});
  add_set(table.batch, 3, {kVipDown, kAddressType, 4});
  add_set(table.batch, 4, {kRefusing, kAddressType << kTypeBits | kPortType, 8, {}, kRefusalTimeoutMs});
  for_each_slot_count([&](int slots) { add_service_chain(table, slots); });
  // A container that routes for others, such as a VPN server, gives them the virtual IPs too.
  for (const auto& [chain, hook] :
       {std::pair{"output", NF_INET_LOCAL_OUT}, {"prerouting", NF_INET_PRE_ROUTING}}) {
    table.add_chain(chain, Hook{"nat", kDnatPriority, hook});
    table.add_rule<VipRule>(chain, [](VipRule& rule) { rule.goto_service_chain(); });
  }
  // Packets to a virtual IP without endpoints are rejected, so that clients fail at once.
  for (const auto& [chain, hook] :
       {std::pair{"refuse", NF_INET_LOCAL_OUT}, {"refuse_forward", NF_INET_FORWARD}}) {
    table.add_chain(chain, Hook{"filter", 0, hook});
    table.add_rule<VipRule>(chain, [](VipRule& rule) { rule.match_down().reset_tcp(); });
    table.add_rule<VipRule>(chain, [](VipRule& rule) { rule.match_down().reject_unreachable(); });
  }
  table.add_chain("refusals", Hook{"filter", -140, NF_INET_PRE_ROUTING});
  table.add_rule<VipRule>("refusals", [](VipRule& rule) {
    rule.match_refusal();
    rule.record_sender();
  });

  const auto done = table.batch.commit();
  if (done) return true;
  // The first message fails if the table exists.
  if (done.error().message_index == 0) return false;
  return fail(wrap("failed to set up the nftables rules for service virtual IPs", done.error().error));
}

void remove_vip_table() {
  Ipv4Table table(kVipTable);
  table.remove();
  (void)table.batch.commit();  // It fails if there is no such table.
}

std::set<std::string> refusing_addresses() {
  std::set<std::string> out;
  const auto keys = list_set_keys(Family::kIp, kVipTable, kRefusing);
  if (!keys) return out;
  for (const auto& key : *keys) {
    std::array<char, INET_ADDRSTRLEN> text;
    if (::inet_ntop(AF_INET, key.data(), text.data(), text.size())) out.insert(text.data());
  }
  return out;
}

}  // namespace panal::nft
