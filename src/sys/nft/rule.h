// Encodes chains and rules as netlink messages. It is used where running nft would be too slow, such as at a
// container's start. Loads and lookups use register 1.
#pragma once
#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#include <optional>

#include "sys/nft/batch.h"

namespace panal::nft {

// In the IPv4 header.
constexpr uint32_t kSourceAddressOffset = 12;
constexpr uint32_t kDestinationAddressOffset = 16;
// In the TCP and UDP headers.
constexpr uint32_t kSourcePortOffset = 0;
constexpr uint32_t kDestinationPortOffset = 2;

inline void put_u32(nlmsghdr* h, uint16_t attribute, uint32_t value) {
  mnl_attr_put_u32(h, attribute, htonl(value));
}

constexpr int kDnatPriority = -100;

struct Hook {
  const char* type;
  int priority;
  uint32_t number = NF_INET_LOCAL_OUT;
};

// With a hook, this describes a base chain. Without one, packets enter the chain only from another chain.
inline void put_chain(nlmsghdr* h, const char* table, const char* name, std::optional<Hook> hook) {
  mnl_attr_put_strz(h, NFTA_CHAIN_TABLE, table);
  mnl_attr_put_strz(h, NFTA_CHAIN_NAME, name);
  if (!hook) return;
  mnl_attr_put_strz(h, NFTA_CHAIN_TYPE, hook->type);
  nlattr* nest = mnl_attr_nest_start(h, NFTA_CHAIN_HOOK);
  put_u32(h, NFTA_HOOK_HOOKNUM, hook->number);
  put_u32(h, NFTA_HOOK_PRIORITY, static_cast<uint32_t>(hook->priority));
  mnl_attr_nest_end(h, nest);
}

// Builds one table of the family `ip` in a batch.
struct Ipv4Table {
  explicit Ipv4Table(const char* table_name) : name(table_name) {}

  // With NLM_F_EXCL, the message fails if the table exists.
  void create(int flags = NLM_F_EXCL) { add_table_message(NFT_MSG_NEWTABLE, NLM_F_CREATE | flags); }
  void remove() { add_table_message(NFT_MSG_DELTABLE, 0); }
  void add_chain(const char* chain, std::optional<Hook> hook = std::nullopt) {
    batch.add(NFT_MSG_NEWCHAIN, NLM_F_CREATE, Family::kIp, /*max_bytes=*/256,
              [&](nlmsghdr* h) { put_chain(h, name, chain, hook); });
  }
  // `fill` receives an R, which is a subclass of Rule, and writes its expressions.
  template <class R, class F>
  void add_rule(const char* chain, F fill) {
    batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, Family::kIp, /*max_bytes=*/1400,
              [&](nlmsghdr* h) {
                R rule(h, name, chain);
                fill(rule);
                rule.end();
              });
  }

  const char* name;
  Batch batch;

 private:
  void add_table_message(int type, int flags) {
    batch.add(type, flags, Family::kIp, /*max_bytes=*/64,
              [this](nlmsghdr* h) { mnl_attr_put_strz(h, NFTA_TABLE_NAME, name); });
  }
};

class Rule {
 public:
  // Writes into an NFT_MSG_NEWRULE message. Call end() after the last expression.
  Rule(nlmsghdr* h, const char* table, const char* chain) : h_(h) {
    mnl_attr_put_strz(h, NFTA_RULE_TABLE, table);
    mnl_attr_put_strz(h, NFTA_RULE_CHAIN, chain);
    list_ = mnl_attr_nest_start(h, NFTA_RULE_EXPRESSIONS);
  }
  void end() { mnl_attr_nest_end(h_, list_); }

  Rule& load(uint32_t base, uint32_t offset, uint32_t size, uint32_t destination = NFT_REG_1) {
    expression("payload", [&] {
      u32(NFTA_PAYLOAD_DREG, destination);
      u32(NFTA_PAYLOAD_BASE, base);
      u32(NFTA_PAYLOAD_OFFSET, offset);
      u32(NFTA_PAYLOAD_LEN, size);
    });
    return *this;
  }
  Rule& equals(const void* bytes, size_t size) {
    expression("cmp", [&] {
      u32(NFTA_CMP_SREG, NFT_REG_1);
      u32(NFTA_CMP_OP, NFT_CMP_EQ);
      data(NFTA_CMP_DATA, bytes, size);
    });
    return *this;
  }
  Rule& protocol(uint8_t number) {
    expression("meta", [&] {
      u32(NFTA_META_DREG, NFT_REG_1);
      u32(NFTA_META_KEY, NFT_META_L4PROTO);
    });
    return equals(&number, 1);
  }
  // `chain` is the target of NFT_JUMP, and is ignored for the other codes.
  void verdict(int code, const char* chain) {
    expression("immediate", [&] {
      u32(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
      nlattr* value = mnl_attr_nest_start(h_, NFTA_IMMEDIATE_DATA);
      nlattr* nested = mnl_attr_nest_start(h_, NFTA_DATA_VERDICT);
      u32(NFTA_VERDICT_CODE, static_cast<uint32_t>(code));
      if (code == NFT_JUMP) text(NFTA_VERDICT_CHAIN, chain);
      mnl_attr_nest_end(h_, nested);
      mnl_attr_nest_end(h_, value);
    });
  }

 protected:
  template <class F>
  void expression(const char* name, F fill) {
    nlattr* element = mnl_attr_nest_start(h_, NFTA_LIST_ELEM);
    mnl_attr_put_strz(h_, NFTA_EXPR_NAME, name);
    nlattr* content = mnl_attr_nest_start(h_, NFTA_EXPR_DATA);
    fill();
    mnl_attr_nest_end(h_, content);
    mnl_attr_nest_end(h_, element);
  }
  void text(uint16_t attribute, const char* value) { mnl_attr_put_strz(h_, attribute, value); }
  void u8(uint16_t attribute, uint8_t value) { mnl_attr_put_u8(h_, attribute, value); }
  void u32(uint16_t attribute, uint32_t value) { put_u32(h_, attribute, value); }
  void data(uint16_t attribute, const void* bytes, size_t size) {
    nlattr* nest = mnl_attr_nest_start(h_, attribute);
    mnl_attr_put(h_, NFTA_DATA_VALUE, size, bytes);
    mnl_attr_nest_end(h_, nest);
  }

  nlmsghdr* h_;

 private:
  nlattr* list_;
};

}  // namespace panal::nft
