#include "sys/nft/refusals.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>

#include <array>
#include <vector>

#include "sys/nft/elements.h"
#include "sys/nft/rule.h"
#include "sys/nft/vip_rules.h"

namespace panal::nft {

namespace {

constexpr const char* kRefusing = "refusing";
constexpr uint64_t kRefusalTimeoutMs = 5000;  // Long enough for the managers to notice a failed task.
constexpr uint32_t kFirstWord = NFT_REG32_00;
constexpr uint32_t kSecondWord = NFT_REG32_01;
// In the IPv4 header.
constexpr uint32_t kSourceAddressOffset = 12;
constexpr uint32_t kDestinationAddressOffset = 16;
// In the TCP header.
constexpr uint32_t kSourcePortOffset = 0;
constexpr uint32_t kDestinationPortOffset = 2;
constexpr uint32_t kSequenceOffset = 4;
constexpr uint32_t kFlagsOffset = 13;
// TCP flags.
constexpr uint8_t kSynRstAck = 0x16;
constexpr uint8_t kRstAck = 0x14;
// nft's type IDs.
constexpr uint32_t kAddressType = 7;
constexpr uint32_t kPortType = 13;
constexpr uint32_t kTypeBits = 6;
constexpr uint8_t kReply = 1;  // IP_CT_DIR_REPLY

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

class RefusalRule : public Rule {
 public:
  using Rule::Rule;

  // Loads `size` bytes at `offset` in the packet header `base` into the 32-bit register `word`. kFirstWord
  // and kSecondWord are the first two words of register 1, so together they form a lookup key.
  void load_word(uint32_t word, uint32_t base, uint32_t offset, uint32_t size) {
    expression("payload", [&] {
      u32(NFTA_PAYLOAD_DREG, word);
      u32(NFTA_PAYLOAD_BASE, base);
      u32(NFTA_PAYLOAD_OFFSET, offset);
      u32(NFTA_PAYLOAD_LEN, size);
    });
  }
  // Puts a random slot of `range` into the second word of register 1.
  void choose_slot(SlotRange range) {
    expression("numgen", [&] {
      u32(NFTA_NG_DREG, kSecondWord);
      u32(NFTA_NG_MODULUS, static_cast<uint32_t>(range.slots));
      u32(NFTA_NG_TYPE, NFT_NG_RANDOM);
      u32(NFTA_NG_OFFSET, static_cast<uint32_t>(range.first));
    });
  }
  // Replaces the {virtual IP, slot} pair in register 1 with the address of its endpoint.
  void find_endpoint() {
    expression("lookup", [&] {
      text(NFTA_LOOKUP_SET, kVipEndpoints);
      u32(NFTA_LOOKUP_SREG, NFT_REG_1);
      u32(NFTA_LOOKUP_DREG, NFT_REG_1);
    });
  }
  // Matches if the {address, port} pair in register 1 is not in the set of recent refusals.
  void unless_refusing() {
    expression("lookup", [&] {
      text(NFTA_LOOKUP_SET, kRefusing);
      u32(NFTA_LOOKUP_SREG, NFT_REG_1);
      u32(NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV);
    });
  }
  // Rewrites the packet's destination to the address in register 1.
  void dnat_to_endpoint() {
    expression("nat", [&] {
      u32(NFTA_NAT_TYPE, NFT_NAT_DNAT);
      u32(NFTA_NAT_FAMILY, NFPROTO_IPV4);
      u32(NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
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
    load_word(kFirstWord, NFT_PAYLOAD_NETWORK_HEADER, kSourceAddressOffset, 4);
    load_word(kSecondWord, NFT_PAYLOAD_TRANSPORT_HEADER, kSourcePortOffset, 2);
    expression("dynset", [&] {
      text(NFTA_DYNSET_SET_NAME, kRefusing);
      u32(NFTA_DYNSET_OP, NFT_DYNSET_OP_UPDATE);
      u32(NFTA_DYNSET_SREG_KEY, NFT_REG_1);
    });
  }
};

// Builds a rule that picks an endpoint from `range`, and uses it unless it recently refused the TCP port.
void add_attempt(RefusalRule& rule, SlotRange range) {
  rule.protocol(IPPROTO_TCP);
  rule.load_word(kFirstWord, NFT_PAYLOAD_NETWORK_HEADER, kDestinationAddressOffset, 4);
  rule.choose_slot(range);
  rule.find_endpoint();
  rule.load_word(kSecondWord, NFT_PAYLOAD_TRANSPORT_HEADER, kDestinationPortOffset, 2);
  rule.unless_refusing();
  rule.dnat_to_endpoint();
}

}  // namespace

void add_skip_refusing_rules(Batch& batch, const std::string& chain, int slots) {
  for (const SlotRange range : attempts_for(slots))
    batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, Family::kIp, 768, [&](nlmsghdr* h) {
      RefusalRule rule(h, kVipTable, chain.c_str());
      add_attempt(rule, range);
      rule.end();
    });
}

void add_refusing_set(Batch& batch, uint32_t number) {
  batch.add(NFT_MSG_NEWSET, NLM_F_CREATE, Family::kIp, 160, [&](nlmsghdr* h) {
    const auto put = [h](uint16_t attribute, uint32_t value) {
      mnl_attr_put_u32(h, attribute, htonl(value));
    };
    mnl_attr_put_strz(h, NFTA_SET_TABLE, kVipTable);
    mnl_attr_put_strz(h, NFTA_SET_NAME, kRefusing);
    put(NFTA_SET_ID, number);
    put(NFTA_SET_FLAGS, NFT_SET_TIMEOUT | NFT_SET_EVAL);
    // The key is an address and a port, each padded to 4 bytes.
    put(NFTA_SET_KEY_TYPE, kAddressType << kTypeBits | kPortType);
    put(NFTA_SET_KEY_LEN, 8);
    mnl_attr_put_u64(h, NFTA_SET_TIMEOUT, htobe64(kRefusalTimeoutMs));
  });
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

void add_refusal_recording_rule(Batch& batch) {
  batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, Family::kIp, 1024, [](nlmsghdr* h) {
    RefusalRule rule(h, kVipTable, "refusals");
    rule.match_refusal();
    rule.record_sender();
    rule.end();
  });
}

}  // namespace panal::nft
