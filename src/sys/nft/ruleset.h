// What stands in nftables, and who changed it: notifications of other programs' changes to our tables, and
// what others drop that is forwarded. Blocking, in the calling thread's namespace.
#pragma once
#include <set>
#include <string_view>
#include <vector>

#include "sys/nft/batch.h"

namespace panal::nft {

using TableName = std::pair<Family, std::string>;

/// The table's comment; nullopt when there is no such table.
std::optional<std::string> table_comment(const TableName& table);
inline bool table_exists(const TableName& table) { return table_comment(table).has_value(); }

/// Counts the transactions of nftables in this namespace: as long as it stands, nobody has changed a rule.
Result<uint32_t> generation();

/// A socket that hears every change of nftables in this namespace.
Result<Fd> subscribe_to_changes();
struct RulesetChanges {
  bool own_tables_changed = false;    // somebody else changed one of our tables
  bool other_chains_changed = false;  // somebody else's chains came, went or changed
  bool overflowed = false;            // more came than was read: anything may have happened
};
/// All that has come since the last time.
RulesetChanges read_changes(int fd, const std::set<TableName>& own_tables);
/// What one read says; pure.
RulesetChanges parse_changes(std::string_view messages, const std::set<TableName>& own_tables);

struct ClosedChain {
  TableName table;
  bool is_iptables = false;  // the FORWARD chain of iptables or ip6tables
  std::string description;   // "FORWARD of table ip filter (policy drop)"
  std::string remedy;        // commands for its owner
};
/// Base chains of others at the forward hook that drop what no rule of theirs accepts, and that do not accept
/// our bridges by their group.
Result<std::vector<ClosedChain>> closed_forward_chains();

}  // namespace panal::nft
