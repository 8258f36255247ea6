#include "sys/firewall/iptables_text.h"

#include <fmt/format.h>
#include <netinet/in.h>

#include "base/text.h"

#include "network/lan_probe.h"

namespace panal::firewall {
namespace {

using Kind = FilterEdit::Kind;

// iptables-save puts an argument in double quotes if it has spaces, and escapes with backslashes there.
std::vector<std::string> split_arguments(std::string_view line) {
  std::vector<std::string> out;
  size_t at = 0;
  while ((at = line.find_first_not_of(' ', at)) != std::string_view::npos) {
    const bool is_quoted = line[at] == '"';
    std::string& argument = out.emplace_back();
    for (at += is_quoted ? 1 : 0; at < line.size() && line[at] != (is_quoted ? '"' : ' '); ++at) {
      if (is_quoted && line[at] == '\\' && at + 1 < line.size()) ++at;
      argument += line[at];
    }
    ++at;
  }
  return out;
}

uint8_t protocol_number(std::string_view name) {
  if (name == "tcp") return IPPROTO_TCP;
  if (name == "udp") return IPPROTO_UDP;
  if (name == "vrrp" || name == "112") return kVrrpProtocol;
  return name == "esp" || name == "50" ? IPPROTO_ESP : 0;
}

// Stores one option of an iptables rule in `rule`. Returns false if the option is a condition that `rule`
// cannot express in full.
bool read_option(const std::string& option, const std::string& value, FilterRule& rule) {
  // These modules set no condition by themselves. Below, a trailing "+" makes an interface name a wildcard.
  if (option == "-m") return value == "tcp" || value == "udp" || value == "comment";
  if (option == "-i" || option == "-o") {
    if (value.empty() || value.ends_with('+')) return false;
    (option == "-i" ? rule.in : rule.out) = value;
    return true;
  }
  if (option == "-p") {
    rule.protocol = protocol_number(value);
    return rule.protocol != 0;
  }
  if (option == "--dport" || option == "--dports") {
    const auto items = split(value, ',');
    for (const auto& item : items)
      if (const auto port = parse_int(item); port && *port >= 0 && *port <= UINT16_MAX)
        rule.ports.push_back(static_cast<uint16_t>(*port));
    return rule.ports.size() == items.size();
  }
  return option == "--comment";
}

// `arguments` starts with "-A" and the chain. An option after "!" is negated, and counts as another
// condition.
FilterRule parse_rule(const std::vector<std::string>& arguments) {
  FilterRule rule;
  for (size_t i = 2; i + 1 < arguments.size(); ++i) {
    const std::string& option = arguments[i];
    if (option == "-j" || option == "-g") {
      rule.target = arguments[i + 1];
      break;
    }
    if (arguments[i - 1] != "!" && read_option(option, arguments[i + 1], rule))
      ++i;
    else
      rule.other_conditions = true;
  }
  return rule;
}

std::string quote(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

std::string format_rule(const FilterRule& rule) {
  std::string out;
  if (!rule.in.empty()) out += "-i " + quote(rule.in) + " ";
  if (!rule.out.empty()) out += "-o " + quote(rule.out) + " ";
  if (rule.protocol != 0) out += fmt::format("-p {} ", rule.protocol);
  for (const uint16_t port : rule.ports)
    out += fmt::format("-m {} --dport {} ", rule.protocol == IPPROTO_TCP ? "tcp" : "udp", port);
  return out + "-j " + rule.target;
}

// Formats one line for iptables-restore. Other programs may change a built-in chain at any time, so Panal's
// unconditional jumps there are deleted by content. Any other rule is deleted by its ID, which is its
// position in the chain.
std::string format_edit(const FilterEdit& edit) {
  const bool is_builtin = edit.chain == "FORWARD" || edit.chain == "INPUT";
  switch (edit.kind) {
    case Kind::kAddChain:
      return "-N " + edit.chain;
    case Kind::kRemoveChain:
      return "-X " + edit.chain;
    case Kind::kSetDropPolicy:
      return "-P " + edit.chain + " DROP";
    case Kind::kInsert:
      return fmt::format("-I {} {} {}", edit.chain, edit.position, format_rule(edit.rule));
    case Kind::kDelete:
      if (is_builtin && edit.rule.is_unconditional())
        return "-D " + edit.chain + " " + format_rule(edit.rule);
      return fmt::format("-D {} {}", edit.chain, edit.rule.id);
  }
  return {};
}

}  // namespace

FilterTable parse_iptables_save(std::string_view text) {
  FilterTable table;
  for (const auto& line : split(text, '\n')) {
    const auto arguments = split_arguments(line);
    if (arguments.size() < 2) continue;
    // A chain is declared as ":NAME POLICY [COUNTERS]", and a rule as "-A CHAIN OPTIONS".
    if (arguments[0].starts_with(':')) table[arguments[0].substr(1)].policy_drop = arguments[1] == "DROP";
    if (arguments[0] != "-A") continue;
    auto& rules = table[arguments[1]].rules;
    rules.push_back(parse_rule(arguments));
    rules.back().id = rules.size();
  }
  return table;
}

std::string format_iptables_restore(const std::vector<FilterEdit>& edits) {
  std::string out = "*filter\n";
  for (const auto& edit : edits) out += format_edit(edit) + "\n";
  return out + "COMMIT\n";
}

}  // namespace panal::firewall
