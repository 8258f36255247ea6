// Builds the shell commands that `panal doctor` suggests as fixes.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal {

// What filters a node's incoming traffic, apart from Panal's own tables.
struct InputFilters {
  struct Chain {
    std::string family, table, name;
  };
  std::vector<Chain> chains;  // nftables chains on the input hook, including those of iptables and firewalld
  bool legacy_iptables = false;
  bool ufw = false;
};

struct PortRule {
  std::string protocol;  // "tcp" or "udp"
  int port = 0;
  bool ipv6 = false;
  std::vector<std::string> sources;  // empty: any address
};

// Commands that accept the traffic ahead of the existing rules, in each of the filters.
std::vector<std::string> commands_to_allow(const PortRule& rule, const InputFilters& filters);

}  // namespace panal
