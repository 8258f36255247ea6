#include "sys/nft/ruleset_inspection.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include <fmt/format.h>

#include <array>
#include <cstring>

#include "sys/nft/attributes.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal::nft {

namespace {

// Returns the NFT_MSG_* type, or -1 for a message of another subsystem.
int type_of(const nlmsghdr* h) {
  return (h->nlmsg_type >> 8) == NFNL_SUBSYS_NFTABLES ? h->nlmsg_type & 0xff : -1;
}

TableName table_of(const nlmsghdr* h) {
  TableName out{static_cast<Family>(static_cast<const nfgenmsg*>(mnl_nlmsg_get_payload(h))->nfgen_family),
                ""};
  each_attribute(h, sizeof(nfgenmsg), [&](const nlattr* a) {
    if (mnl_attr_get_type(a) == 1 && mnl_attr_validate(a, MNL_TYPE_NUL_STRING) == 0)
      out.second = mnl_attr_get_str(a);  // Attribute 1 is the table name in every message.
  });
  return out;
}

const char* family_text(Family family) {
  return family == Family::kInet ? "inet" : family == Family::kIp6 ? "ip6" : "ip";
}

}  // namespace

std::optional<std::string> table_comment(const TableName& table) {
  std::optional<std::string> out;
  // After a failure the table counts as missing, and reloading it is harmless.
  (void)dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETTABLE, table.first, [&](const nlmsghdr* h) {
    if (table_of(h) != table) return;
    out = "";
    // Type (0 for a comment), length and NUL-terminated text.
    const std::string_view data = payload_of(find_attribute(h, NFTA_TABLE_USERDATA));
    if (data.size() < 3 || data[0] != 0) return;
    const std::string_view text = data.substr(2, static_cast<uint8_t>(data[1]));
    out = text.substr(0, text.size() - 1);
  });
  return out;
}

std::string table_identity(const TableName& table) {
  size_t rule_count = 0;
  (void)dump(
      NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, table.first, [&](const nlmsghdr*) { ++rule_count; },
      [&](nlmsghdr* h) { mnl_attr_put_strz(h, NFTA_RULE_TABLE, table.second.c_str()); });
  std::string identity;
  (void)dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETTABLE, table.first, [&](const nlmsghdr* h) {
    if (rule_count > 0 && table_of(h) == table)
      identity = fmt::format("{}{}", payload_of(find_attribute(h, NFTA_TABLE_HANDLE)), rule_count);
  });
  return identity;
}

Result<uint32_t> generation() {
  uint32_t out = 0;
  TRYV(query(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETGEN, Family::kAny,
             [&](const nlmsghdr* h) { out = number_of(find_attribute(h, NFTA_GEN_ID)).value_or(out); }));
  return out;
}

Result<Fd> subscribe_to_changes() { return netfilter_socket(1u << (NFNLGRP_NFTABLES - 1)); }

RulesetChanges parse_changes(std::string_view messages, const std::set<TableName>& own_tables) {
  RulesetChanges changes;
  int left = static_cast<int>(messages.size());
  for (const auto* h = reinterpret_cast<const nlmsghdr*>(messages.data()); mnl_nlmsg_ok(h, left);
       h = mnl_nlmsg_next(h, &left)) {
    const int type = type_of(h);
    if (type < 0 || type == NFT_MSG_NEWGEN || h->nlmsg_len < sizeof(nlmsghdr) + sizeof(nfgenmsg)) continue;
    // Changes that this daemon made through a Batch are ignored.
    if ((h->nlmsg_pid & kOwnPortMask) == kOwnPortBase) continue;
    if (own_tables.contains(table_of(h)))
      changes.own_tables_changed = true;
    else if (type == NFT_MSG_NEWCHAIN || type == NFT_MSG_DELCHAIN || type == NFT_MSG_NEWRULE ||
             type == NFT_MSG_DELRULE)
      changes.other_chains_changed = true;
  }
  return changes;
}

RulesetChanges read_changes(int fd, const std::set<TableName>& own_tables) {
  RulesetChanges changes;
  alignas(8) std::array<char, 65536> buffer;
  for (;;) {
    const ssize_t n = ::recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
    // The socket's buffer has overflowed and notifications were lost. Those that remain are still read.
    if (n < 0 && errno == ENOBUFS) {
      changes.overflowed = changes.other_chains_changed = true;
      continue;
    }
    if (n <= 0) return changes;
    const RulesetChanges more = parse_changes({buffer.data(), static_cast<size_t>(n)}, own_tables);
    changes.own_tables_changed |= more.own_tables_changed;
    changes.other_chains_changed |= more.other_chains_changed;
  }
}

namespace {

constexpr int kInSide = 1;
constexpr int kOutSide = 2;

struct ForwardChain {
  TableName table;
  std::string name;
  bool drops = false;
  bool last_rule_drops_all = false;
  int accepted = 0;  // The directions in which a rule accepts Panal's bridges.
};

struct RuleEffect {
  bool drops_all = false;  // It drops or rejects unconditionally.
  int accepted = 0;        // The directions in which it accepts Panal's bridges.
};

// Returns whether a rule drops all packets, and in which directions it accepts those of Panal's bridges. A
// rule matches an interface group either with iptables' devgroup extension, or with a "meta" expression that
// loads the group of one `side` and a "cmp" that compares it. Counters and logs do not affect the verdict.
RuleEffect effect_of(const nlattr* expressions) {
  RuleEffect out;
  bool conditions = false, stops = false, accepts = false;
  int side = 0, own_sides = 0;
  each_expression(expressions, [&](const std::string& name, const nlattr* content) {
    if (name == "counter" || name == "log") return;
    if (name == "reject") {
      stops = true;
    } else if (name == "immediate") {
      const nlattr* verdict = find_attribute(find_attribute(content, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);
      const auto code = number_of(find_attribute(verdict, NFTA_VERDICT_CODE));
      stops |= code == NF_DROP;
      accepts |= code == NF_ACCEPT;
    } else {
      conditions = true;
      if (name == "meta") {
        const auto key = number_of(find_attribute(content, NFTA_META_KEY));
        side = key == NFT_META_IIFGROUP ? kInSide : key == NFT_META_OIFGROUP ? kOutSide : 0;
      } else if (name == "cmp") {
        const nlattr* value = find_attribute(find_attribute(content, NFTA_CMP_DATA), NFTA_DATA_VALUE);
        if (payload_of(value).size() == 4 && mnl_attr_get_u32(value) == kBridgeGroup) own_sides |= side;
      } else if (name == "match") {
        // struct xt_devgroup_info: flags, source group and mask, destination group and mask
        std::array<uint32_t, 5> v;
        const std::string_view info = payload_of(find_attribute(content, NFTA_MATCH_INFO));
        if (text_of(find_attribute(content, NFTA_MATCH_NAME)) != "devgroup" || info.size() < sizeof v) return;
        std::memcpy(v.data(), info.data(), sizeof v);
        // Flag 1 selects the source group, and flag 4 the destination group.
        if ((v[0] & 1) && v[1] == kBridgeGroup) own_sides |= kInSide;
        if ((v[0] & 4) && v[3] == kBridgeGroup) own_sides |= kOutSide;
      }
    }
  });
  out.drops_all = stops && !conditions;
  out.accepted = accepts ? own_sides : 0;
  return out;
}

}  // namespace

Result<std::vector<ClosedChain>> closed_forward_chains() {
  // The first dump collects the other programs' chains on the forward hook, and the second reads their rules.
  std::vector<ForwardChain> chains;
  TRYV(dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, Family::kAny, [&](const nlmsghdr* h) {
    ForwardChain c{.table = table_of(h),
                   .name = text_of(find_attribute(h, NFTA_CHAIN_NAME)),
                   .drops = number_of(find_attribute(h, NFTA_CHAIN_POLICY)) == NF_DROP};
    const nlattr* hook = find_attribute(h, NFTA_CHAIN_HOOK);
    const bool forwards = number_of(find_attribute(hook, NFTA_HOOK_HOOKNUM)) == NF_INET_FORWARD;
    const bool routed =
        c.table.first == Family::kInet || c.table.first == Family::kIp || c.table.first == Family::kIp6;
    // The table "inet engine" is Panal's own.
    if (forwards && routed && c.table != TableName{Family::kInet, "engine"}) chains.push_back(std::move(c));
  }));
  if (chains.empty()) return std::vector<ClosedChain>{};
  TRYV(dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, Family::kAny, [&](const nlmsghdr* h) {
    const TableName table = table_of(h);
    const std::string chain = text_of(find_attribute(h, NFTA_RULE_CHAIN));
    const RuleEffect effect = effect_of(find_attribute(h, NFTA_RULE_EXPRESSIONS));
    for (auto& c : chains)
      if (c.table == table && c.name == chain) {
        // The rules arrive in order, so the value of the chain's last rule remains.
        c.last_rule_drops_all = effect.drops_all;
        c.accepted |= effect.accepted;
      }
  }));
  std::vector<ClosedChain> out;
  for (const auto& c : chains) {
    // A chain is open if it does not drop by default, or if it accepts Panal's bridges in both directions.
    if ((!c.drops && !c.last_rule_drops_all) || c.accepted == (kInSide | kOutSide)) continue;
    const std::string family = family_text(c.table.first);
    const std::string table = family + " " + c.table.second;
    // iptables-nft gives its chain these names, so the suggested fix is an iptables command.
    const bool iptables = c.table.second == "filter" && c.name == "FORWARD" && c.table.first != Family::kInet;
    std::string remedy;
    for (const std::string side : {"in", "out"}) {
      if (!remedy.empty()) remedy += "; ";
      if (iptables)
        remedy += fmt::format("{} -I FORWARD -m devgroup --{}-group 0x{:x} -j ACCEPT",
                              family == "ip6" ? "ip6tables" : "iptables", side == "in" ? "src" : "dst",
                              kBridgeGroup);
      else
        remedy += fmt::format("nft insert rule {} {} {} 0x{:x} accept", table, c.name,
                              side == "in" ? "iifgroup" : "oifgroup", kBridgeGroup);
    }
    out.push_back({c.table, iptables,
                   c.name + " of table " + table + (c.drops ? " (policy drop)" : " (its last rule refuses)"),
                   std::move(remedy)});
  }
  return out;
}

}  // namespace panal::nft
