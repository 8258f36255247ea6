// Reads attributes in the messages of nftables. A missing attribute is null, and has no content.
#pragma once
#include <endian.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <optional>
#include <string>

#include "sys/netlink/attributes.h"

namespace panal::nft {

inline const nlattr* find_attribute(const nlattr* parent, int type) {
  const nlattr* out = nullptr;
  if (parent) each_nested(parent, [&](const nlattr* a) { out = mnl_attr_get_type(a) == type ? a : out; });
  return out;
}

inline const nlattr* find_attribute(const nlmsghdr* message, int type) {
  const nlattr* out = nullptr;
  each_attribute(message, sizeof(nfgenmsg),
                 [&](const nlattr* a) { out = mnl_attr_get_type(a) == type ? a : out; });
  return out;
}

inline std::string_view payload_of(const nlattr* a) {
  if (!a) return {};
  return {static_cast<const char*>(mnl_attr_get_payload(a)), mnl_attr_get_payload_len(a)};
}

inline std::string text_of(const nlattr* a) {
  const std::string_view bytes = payload_of(a);
  return std::string(bytes.substr(0, bytes.find('\0')));
}

inline std::optional<uint32_t> number_of(const nlattr* a) {
  if (payload_of(a).size() != sizeof(uint32_t)) return std::nullopt;
  return ntohl(mnl_attr_get_u32(a));
}

// The handle of a table, chain or rule; 0 if the message has none.
inline uint64_t handle_of(const nlmsghdr* message, int type) {
  const nlattr* handle = find_attribute(message, type);
  return handle ? be64toh(mnl_attr_get_u64(handle)) : 0;
}

// Calls `each(name, content)` for the expressions of a rule.
template <class F>
void each_expression(const nlattr* expressions, const F& each) {
  if (!expressions) return;
  each_nested(expressions, [&](const nlattr* element) {
    if (const nlattr* name = find_attribute(element, NFTA_EXPR_NAME))
      each(std::string(mnl_attr_get_str(name)), find_attribute(element, NFTA_EXPR_DATA));
  });
}

}  // namespace panal::nft
