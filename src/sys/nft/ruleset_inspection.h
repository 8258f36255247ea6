// Inspects the nftables ruleset: which tables exist, whether another program has changed Panal's tables, and
// which other chains drop forwarded traffic. Blocking, in the calling thread's namespace.
#pragma once
#include <set>
#include <string_view>
#include <vector>

#include "sys/nft/batch.h"

namespace panal::nft {

using TableName = std::pair<Family, std::string>;

// Returns the table's comment, or nullopt if the table does not exist or cannot be read.
std::optional<std::string> table_comment(const TableName& table);
inline bool table_exists(const TableName& table) { return table_comment(table).has_value(); }

// Returns bytes that change if the table is replaced or loses a rule. They are empty if the table is missing,
// has no rules or cannot be read.
std::string table_identity(const TableName& table);

// Returns the namespace's transaction counter. If it is unchanged, so is the ruleset.
Result<uint32_t> generation();

// Opens a socket that receives a notification for each change of the namespace's ruleset.
Result<Fd> subscribe_to_changes();
struct RulesetChanges {
  bool own_tables_changed = false;    // Another program changed one of Panal's tables.
  bool other_chains_changed = false;  // Another program's chains or rules changed.
  bool overflowed = false;            // Notifications were lost, so anything may have changed.
};
// Reads all pending notifications.
RulesetChanges read_changes(int fd, const std::set<TableName>& own_tables);
// Parses the notifications of one read. This code does no I/O.
RulesetChanges parse_changes(std::string_view messages, const std::set<TableName>& own_tables);

struct ClosedChain {
  TableName table;
  bool is_iptables = false;  // The FORWARD chain of iptables or ip6tables.
  std::string description;   // Such as "FORWARD of table ip filter (policy drop)".
  std::string remedy;        // Commands for the administrator.
};
// Returns other programs' forward chains that drop packets by default and do not accept the interface group
// of Panal's bridges in both directions.
Result<std::vector<ClosedChain>> closed_forward_chains();

}  // namespace panal::nft
