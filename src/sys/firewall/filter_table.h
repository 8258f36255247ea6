// iptables' filter table of one address family, in as much detail as Panal needs to place its own rules. Both
// backends, nftables and legacy, read into this form and apply the same edits.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace panal::firewall {

enum class IpVersion { k4, k6 };

struct FilterRule {
  std::string in, out;            // Exact interface names; empty for any.
  uint8_t protocol = 0;           // 0 for any.
  std::vector<uint16_t> ports;    // Single destination ports.
  std::string target;             // A verdict such as ACCEPT, an extension such as REJECT, or a chain.
  bool other_conditions = false;  // The rule also has a match that these fields cannot express.
  uint64_t id = 0;                // The nftables handle or the legacy position from 1; 0 for a new rule.

  bool is_unconditional() const {
    return in.empty() && out.empty() && protocol == 0 && ports.empty() && !other_conditions;
  }
  bool same_as(const FilterRule& other) const {
    return in == other.in && out == other.out && protocol == other.protocol && ports == other.ports &&
           target == other.target && other_conditions == other.other_conditions;
  }
};

struct FilterChain {
  bool policy_drop = false;
  std::vector<FilterRule> rules;
};

using FilterTable = std::map<std::string, FilterChain>;

// Edits are applied in order, as one transaction.
struct FilterEdit {
  enum class Kind { kAddChain, kRemoveChain, kInsert, kDelete, kSetDropPolicy };
  Kind kind;
  std::string chain;
  FilterRule rule = {};
  size_t position = 0;  // For kInsert, the new rule's position from 1.
  uint64_t before = 0;  // For kInsert, the ID of the rule that will follow it, or 0.
};

}  // namespace panal::firewall
