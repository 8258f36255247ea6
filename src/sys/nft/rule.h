// Encodes the expressions of one rule as netlink attributes. It is used where running nft would be too slow,
// such as at a container's start. Loads and lookups use register 1.
#pragma once
#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>

#include "sys/nft/batch.h"

namespace panal::nft {

class Rule {
 public:
  // Writes into an NFT_MSG_NEWRULE message. Call end() after the last expression.
  Rule(nlmsghdr* h, const char* table, const char* chain) : h_(h) {
    mnl_attr_put_strz(h, NFTA_RULE_TABLE, table);
    mnl_attr_put_strz(h, NFTA_RULE_CHAIN, chain);
    list_ = mnl_attr_nest_start(h, NFTA_RULE_EXPRESSIONS);
  }
  void end() { mnl_attr_nest_end(h_, list_); }

  Rule& load(uint32_t base, uint32_t offset, uint32_t size) {
    expression("payload", [&] {
      u32(NFTA_PAYLOAD_DREG, NFT_REG_1);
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
  void u32(uint16_t attribute, uint32_t value) { mnl_attr_put_u32(h_, attribute, htonl(value)); }
  void data(uint16_t attribute, const void* bytes, size_t size) {
    nlattr* nest = mnl_attr_nest_start(h_, attribute);
    mnl_attr_put(h_, NFTA_DATA_VALUE, size, bytes);
    mnl_attr_nest_end(h_, nest);
  }

 private:
  nlmsghdr* h_;
  nlattr* list_;
};

}  // namespace panal::nft
