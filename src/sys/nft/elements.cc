#include "sys/nft/elements.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "sys/netlink/message.h"
#include "sys/nft/attributes.h"

namespace panal::nft {

template <class T>
Bytes& Bytes::append(const T& value) {
  data_.append(reinterpret_cast<const char*>(&value), sizeof value);
  return *this;
}

Bytes& Bytes::ip4(const std::string& address) {
  in_addr a{};
  ::inet_pton(AF_INET, address.c_str(), &a);
  return append(a);
}
Bytes& Bytes::ip(const std::string& address) {
  if (address.find(':') == std::string::npos) return ip4(address);
  in6_addr a{};
  ::inet_pton(AF_INET6, address.c_str(), &a);
  return append(a);
}
Bytes& Bytes::port(uint16_t port) { return u16(htons(port)); }
Bytes& Bytes::protocol(const std::string& name) {
  data_ += static_cast<char>(name == "udp" ? IPPROTO_UDP : name == "sctp" ? IPPROTO_SCTP : IPPROTO_TCP);
  return *this;
}
Bytes& Bytes::u32(uint32_t v) { return append(v); }
Bytes& Bytes::u16(uint16_t v) { return append(v); }
Bytes& Bytes::mac(const std::string& text) { return append(netlink::parse_mac(text).bytes); }
Bytes& Bytes::ifname(const std::string& name) {
  // An interface name is a NUL-padded field of 16 bytes (IFNAMSIZ).
  std::string field = name.substr(0, 15);
  field.resize(16, '\0');
  data_ += field;
  return *this;
}
Bytes& Bytes::pad() {
  data_.resize((data_.size() + 3) / 4 * 4, '\0');
  return *this;
}

Result<std::vector<std::string>> list_set_keys(Family family, const std::string& table,
                                               const std::string& set) {
  std::vector<std::string> out;
  const auto read_message = [&out](const nlmsghdr* h) {
    const nlattr* elements = find_attribute(h, NFTA_SET_ELEM_LIST_ELEMENTS);
    if (!elements) return;
    each_nested(elements, [&](const nlattr* element) {
      if (const nlattr* key = find_attribute(element, NFTA_SET_ELEM_KEY))
        out.emplace_back(payload_of(find_attribute(key, NFTA_DATA_VALUE)));
    });
  };
  const auto name = [&](nlmsghdr* h) {
    mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_TABLE, table.c_str());
    mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_SET, set.c_str());
  };
  TRYV(dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM, family, read_message, name));
  return out;
}

void Transaction::add(Family family, std::string table, std::string set, std::string key, std::string data) {
  items_.push_back(
      {Item::Kind::kAdd, family, std::move(table), std::move(set), std::move(key), std::move(data), {}});
}
void Transaction::add_goto(Family family, std::string table, std::string map, std::string key,
                           std::string chain) {
  items_.push_back(
      {Item::Kind::kAdd, family, std::move(table), std::move(map), std::move(key), {}, std::move(chain)});
}
void Transaction::add_range(Family family, const std::string& table, const std::string& set,
                            std::string first, std::string end) {
  add(family, table, set, std::move(first));
  add(family, table, set, std::move(end));
  items_.back().ends_range = true;
}
void Transaction::remove(Family family, std::string table, std::string set, std::string key) {
  items_.push_back({Item::Kind::kRemove, family, std::move(table), std::move(set), std::move(key), {}, {}});
}
void Transaction::flush(Family family, std::string table, std::string set) {
  items_.push_back({Item::Kind::kFlush, family, std::move(table), std::move(set), {}, {}, {}});
}

// Writes a list with one element: its key and, for a map, either its value or a goto to a chain.
void Transaction::put_element(nlmsghdr* h, const Item& item) {
  nlattr* list = mnl_attr_nest_start(h, NFTA_SET_ELEM_LIST_ELEMENTS);
  nlattr* element = mnl_attr_nest_start(h, NFTA_LIST_ELEM);
  nlattr* key = mnl_attr_nest_start(h, NFTA_SET_ELEM_KEY);
  mnl_attr_put(h, NFTA_DATA_VALUE, item.key.size(), item.key.data());
  mnl_attr_nest_end(h, key);
  if (item.ends_range) mnl_attr_put_u32(h, NFTA_SET_ELEM_FLAGS, htonl(NFT_SET_ELEM_INTERVAL_END));
  if (!item.data.empty() || !item.chain.empty()) {
    nlattr* data = mnl_attr_nest_start(h, NFTA_SET_ELEM_DATA);
    if (item.chain.empty()) {
      mnl_attr_put(h, NFTA_DATA_VALUE, item.data.size(), item.data.data());
    } else {
      nlattr* verdict = mnl_attr_nest_start(h, NFTA_DATA_VERDICT);
      mnl_attr_put_u32(h, NFTA_VERDICT_CODE, htonl(static_cast<uint32_t>(NFT_GOTO)));
      mnl_attr_put_strz(h, NFTA_VERDICT_CHAIN, item.chain.c_str());
      mnl_attr_nest_end(h, verdict);
    }
    mnl_attr_nest_end(h, data);
  }
  mnl_attr_nest_end(h, element);
  mnl_attr_nest_end(h, list);
}

Result<> Transaction::commit() {
  if (items_.empty()) return {};
  Batch batch;
  for (const auto& item : items_) {
    // A deletion without elements flushes the set. The 448 bytes are room for the names and attribute
    // headers.
    const bool is_add = item.kind == Item::Kind::kAdd;
    batch.add(is_add ? NFT_MSG_NEWSETELEM : NFT_MSG_DELSETELEM, is_add ? NLM_F_CREATE : 0, item.family,
              448 + item.key.size() + item.data.size(), [&](nlmsghdr* h) {
                mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_TABLE, item.table.c_str());
                mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_SET, item.set.c_str());
                if (item.kind != Item::Kind::kFlush) put_element(h, item);
              });
  }
  if (auto done = batch.commit(); !done) {
    // Each item is one message, so the index of the failed message identifies the set to name in the error.
    const size_t index = done.error().message_index;
    return fail(index < items_.size()
                    ? wrap(items_[index].table + "." + items_[index].set, done.error().error)
                    : done.error().error);
  }
  return {};
}

}  // namespace panal::nft
