#include "sys/firewall/iptables_nft.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/xt_multiport.h>
#include <linux/netfilter/xt_tcpudp.h>

#include <cstring>
#include <functional>
#include <optional>

#include "sys/nft/attributes.h"
#include "sys/nft/rule.h"

namespace panal::firewall {
namespace {

using nft::Family;
using nft::find_attribute;
using nft::number_of;
using nft::payload_of;
using nft::text_of;
using Kind = FilterEdit::Kind;

constexpr const char* kTable = "filter";

Family family_of(IpVersion version) { return version == IpVersion::k4 ? Family::kIp : Family::kIp6; }

template <class T>
std::optional<T> struct_of(const nlattr* a) {
  if (payload_of(a).size() < sizeof(T)) return std::nullopt;
  T out;
  std::memcpy(&out, mnl_attr_get_payload(a), sizeof out);
  return out;
}

// Reads the expressions of one rule in order.
class RuleReader {
 public:
  // The protocol is at offset 9 of an IPv4 header, and at offset 6 of an IPv6 header.
  RuleReader(IpVersion version, FilterRule& rule)
      : protocol_offset_(version == IpVersion::k4 ? 9 : 6), rule_(rule) {}

  // nftables matches a field in two steps: "meta" or "payload" loads it, and the "cmp" that follows compares
  // it. "match" and "target" are xtables extensions, and "immediate" holds a verdict.
  void read(const std::string& name, const nlattr* content) {
    const Field loaded = std::exchange(loaded_, Field::kOther);
    if (name == "meta" || name == "payload")
      loaded_ = name == "meta" ? meta_field(content) : payload_field(content);
    else if (name == "cmp")
      compare(loaded, content);
    else if (name == "match")
      match(content);
    else if (name == "immediate")
      verdict(find_attribute(find_attribute(content, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT));
    else if (name == "target")
      rule_.target = text_of(find_attribute(content, NFTA_TARGET_NAME));
    else if (name == "reject" || name == "log")
      rule_.target = name == "log" ? "LOG" : "REJECT";
    else if (name != "counter")
      rule_.other_conditions = true;
  }

 private:
  enum class Field { kOther, kIn, kOut, kProtocol, kPort };

  static Field meta_field(const nlattr* content) {
    const auto key = number_of(find_attribute(content, NFTA_META_KEY));
    if (key == NFT_META_IIFNAME) return Field::kIn;
    if (key == NFT_META_OIFNAME) return Field::kOut;
    return key == NFT_META_L4PROTO ? Field::kProtocol : Field::kOther;
  }

  Field payload_field(const nlattr* content) const {
    const auto base = number_of(find_attribute(content, NFTA_PAYLOAD_BASE));
    const auto offset = number_of(find_attribute(content, NFTA_PAYLOAD_OFFSET));
    if (base == NFT_PAYLOAD_TRANSPORT_HEADER && offset == nft::kDestinationPortOffset) return Field::kPort;
    return base == NFT_PAYLOAD_NETWORK_HEADER && offset == protocol_offset_ ? Field::kProtocol
                                                                            : Field::kOther;
  }

  // Reads a "cmp" expression on the field that was loaded last. A test that FilterRule cannot express counts
  // as another condition.
  void compare(Field field, const nlattr* content) {
    const nlattr* value = find_attribute(find_attribute(content, NFTA_CMP_DATA), NFTA_DATA_VALUE);
    const std::string_view bytes = payload_of(value);
    if (number_of(find_attribute(content, NFTA_CMP_OP)) != NFT_CMP_EQ) field = Field::kOther;
    // An interface name without a NUL is a prefix match, which FilterRule cannot express.
    if ((field == Field::kIn || field == Field::kOut) && bytes.contains('\0'))
      (field == Field::kIn ? rule_.in : rule_.out) = text_of(value);
    else if (field == Field::kProtocol && bytes.size() == 1)
      rule_.protocol = mnl_attr_get_u8(value);
    else if (field == Field::kPort && bytes.size() == 2)
      rule_.ports.push_back(ntohs(mnl_attr_get_u16(value)));
    else
      rule_.other_conditions = true;
  }

  // Reads an xtables match. Any match but a comment counts as another condition, even if its ports are read.
  void match(const nlattr* content) {
    const std::string name = text_of(find_attribute(content, NFTA_MATCH_NAME));
    const nlattr* info = find_attribute(content, NFTA_MATCH_INFO);
    if (name == "comment") return;
    rule_.other_conditions = true;
    if (name == "tcp" || name == "udp") {
      const auto ports = struct_of<xt_udp>(info);  // xt_tcp begins with the same ranges
      if (ports && ports->dpts[0] == ports->dpts[1]) rule_.ports.push_back(ports->dpts[0]);
    } else if (name == "multiport") {
      const auto list = struct_of<xt_multiport>(info);  // the next revision begins alike
      if (list && list->flags == XT_MULTIPORT_DESTINATION && list->count <= XT_MULTI_PORTS)
        rule_.ports.assign(list->ports, list->ports + list->count);
    }
  }

  void verdict(const nlattr* content) {
    const auto code = number_of(find_attribute(content, NFTA_VERDICT_CODE));
    if (code == NF_ACCEPT)
      rule_.target = "ACCEPT";
    else if (code == NF_DROP)
      rule_.target = "DROP";
    else if (code == static_cast<uint32_t>(NFT_RETURN))
      rule_.target = "RETURN";
    else
      rule_.target = text_of(find_attribute(content, NFTA_VERDICT_CHAIN));
  }

  uint32_t protocol_offset_;
  FilterRule& rule_;
  Field loaded_ = Field::kOther;
};

class RuleWriter : public nft::Rule {
 public:
  RuleWriter(nlmsghdr* h, const std::string& chain) : Rule(h, kTable, chain.c_str()) {}

  void write(const FilterRule& rule) {
    interface(NFT_META_IIFNAME, rule.in);
    interface(NFT_META_OIFNAME, rule.out);
    if (rule.protocol != 0) protocol(rule.protocol);
    for (const uint16_t port : rule.ports) {
      const uint16_t value = htons(port);
      load(NFT_PAYLOAD_TRANSPORT_HEADER, nft::kDestinationPortOffset, sizeof value)
          .equals(&value, sizeof value);
    }
    // Any other target is the name of a chain.
    static const std::map<std::string, int> kVerdicts{
        {"ACCEPT", NF_ACCEPT}, {"DROP", NF_DROP}, {"RETURN", NFT_RETURN}};
    const auto code = kVerdicts.find(rule.target);
    verdict(code == kVerdicts.end() ? NFT_JUMP : code->second, rule.target.c_str());
    end();
  }

 private:
  void interface(uint32_t key, const std::string& name) {
    if (name.empty()) return;
    expression("meta", [&] {
      u32(NFTA_META_DREG, NFT_REG_1);
      u32(NFTA_META_KEY, key);
    });
    // The terminating NUL makes this an exact match instead of a prefix match.
    equals(name.c_str(), name.size() + 1);
  }
};

// NFTA_RULE_TABLE has the same number, so this also selects the table in a dump of rules.
void put_table(nlmsghdr* h) { mnl_attr_put_strz(h, NFTA_TABLE_NAME, kTable); }

// Writes the attributes of the chain that `edit` adds, changes or removes. Only a new FORWARD chain is
// attached to a hook. Other chains are reached by jumps.
void put_edited_chain(nlmsghdr* h, const FilterEdit& edit) {
  std::optional<nft::Hook> hook;
  if (edit.kind == Kind::kAddChain && edit.chain == "FORWARD") hook = {"filter", 0, NF_INET_FORWARD};
  nft::put_chain(h, kTable, edit.chain.c_str(), hook);
  if (edit.kind == Kind::kSetDropPolicy) nft::put_u32(h, NFTA_CHAIN_POLICY, NF_DROP);
}

// Adds the netlink messages for one edit to `batch`. A new chain also creates the table if that is missing.
// NLM_F_NONREC makes the kernel refuse to delete a chain that still has rules, and NFT_MSG_NEWCHAIN without
// flags changes an existing chain.
void add_edit(nft::Batch& batch, Family family, const FilterEdit& edit) {
  constexpr size_t kMaxAttributeBytes = 1024;
  const auto chain = [&edit](nlmsghdr* h) { put_edited_chain(h, edit); };
  switch (edit.kind) {
    case Kind::kAddChain:
      batch.add(NFT_MSG_NEWTABLE, NLM_F_CREATE, family, kMaxAttributeBytes, put_table);
      return batch.add(NFT_MSG_NEWCHAIN, NLM_F_CREATE | NLM_F_EXCL, family, kMaxAttributeBytes, chain);
    case Kind::kRemoveChain:
      return batch.add(NFT_MSG_DELCHAIN, NLM_F_NONREC, family, kMaxAttributeBytes, chain);
    case Kind::kSetDropPolicy:
      return batch.add(NFT_MSG_NEWCHAIN, 0, family, kMaxAttributeBytes, chain);
    case Kind::kInsert:
      return batch.add(NFT_MSG_NEWRULE, NLM_F_CREATE | (edit.before ? 0 : NLM_F_APPEND), family,
                       kMaxAttributeBytes, [&edit](nlmsghdr* h) {
                         RuleWriter(h, edit.chain).write(edit.rule);
                         if (edit.before) mnl_attr_put_u64(h, NFTA_RULE_POSITION, htobe64(edit.before));
                       });
    case Kind::kDelete:
      return batch.add(NFT_MSG_DELRULE, 0, family, kMaxAttributeBytes, [&edit](nlmsghdr* h) {
        mnl_attr_put_strz(h, NFTA_RULE_TABLE, kTable);
        mnl_attr_put_strz(h, NFTA_RULE_CHAIN, edit.chain.c_str());
        mnl_attr_put_u64(h, NFTA_RULE_HANDLE, htobe64(edit.rule.id));
      });
  }
}

Result<> commit(nft::Batch& batch) {
  const auto done = batch.commit();
  if (!done) return fail(done.error().error);
  return {};
}

}  // namespace

Result<FilterTable> read_nft_filter(IpVersion version) {
  FilterTable table;
  const auto read_chain = [&table](const nlmsghdr* h) {
    if (text_of(find_attribute(h, NFTA_CHAIN_TABLE)) != kTable) return;
    FilterChain& chain = table[text_of(find_attribute(h, NFTA_CHAIN_NAME))];
    chain.policy_drop = number_of(find_attribute(h, NFTA_CHAIN_POLICY)) == NF_DROP;
  };
  TRYV(nft::dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, family_of(version), read_chain));
  if (table.empty()) return table;

  const auto read_rule = [&table, version](const nlmsghdr* h) {
    FilterRule rule{.id = nft::handle_of(h, NFTA_RULE_HANDLE)};
    RuleReader reader(version, rule);
    nft::each_expression(
        find_attribute(h, NFTA_RULE_EXPRESSIONS),
        [&reader](const std::string& name, const nlattr* content) { reader.read(name, content); });
    table[text_of(find_attribute(h, NFTA_RULE_CHAIN))].rules.push_back(std::move(rule));
  };
  TRYV(nft::dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, family_of(version), read_rule, put_table));
  return table;
}

Result<> apply_nft_edits(IpVersion version, const std::vector<FilterEdit>& edits) {
  nft::Batch batch;
  for (const auto& edit : edits) add_edit(batch, family_of(version), edit);
  return commit(batch);
}

Result<> remove_unused_nft_filter(IpVersion version) {
  TRY(const FilterTable table, read_nft_filter(version));
  const auto forward = table.find("FORWARD");
  if (table.size() != 1 || forward == table.end()) return {};
  if (forward->second.policy_drop || !forward->second.rules.empty()) return {};
  nft::Batch batch;
  add_edit(batch, family_of(version), {Kind::kRemoveChain, "FORWARD"});
  batch.add(NFT_MSG_DELTABLE, NLM_F_NONREC, family_of(version), 64, put_table);
  (void)commit(batch);  // the kernel refuses if the table has sets, and then it is in use
  return {};
}

}  // namespace panal::firewall
