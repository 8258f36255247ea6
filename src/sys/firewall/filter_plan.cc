#include "sys/firewall/filter_plan.h"

#include <netinet/in.h>

#include <algorithm>
#include <span>

#include "network/lan_probe.h"

namespace panal::firewall {
namespace {

using Rules = std::vector<FilterRule>;
using Edits = std::vector<FilterEdit>;
using Kind = FilterEdit::Kind;

const Rules& rules_of(const FilterTable& table, const std::string& chain) {
  static const Rules none;
  const auto found = table.find(chain);
  return found == table.end() ? none : found->second.rules;
}

bool is_own_chain(const std::string& name) {
  return name == kForwardChain || name == kInputChain || name == kDropChain;
}

bool is_ufw_chain(std::string_view name) { return name.starts_with("ufw-") || name.starts_with("ufw6-"); }

bool drops_all(const FilterRule& rule) {
  return rule.is_unconditional() && (rule.target == "DROP" || rule.target == "REJECT");
}

// Whether the rule is an unconditional DROP or REJECT, or an unconditional jump to a chain that reaches one
// before any RETURN. Jumps to DOCKER-USER and to Panal's chains do not count, because Panal positions them
// itself. `visited` holds the chains that have already been searched.
bool is_default_deny(const FilterTable& table, const FilterRule& rule, std::set<std::string>& visited) {
  if (!rule.is_unconditional() || rule.target == kUserChain || is_own_chain(rule.target)) return false;
  if (drops_all(rule)) return true;
  if (!visited.insert(rule.target).second) return false;
  for (const auto& inner : rules_of(table, rule.target)) {
    if (inner.target == "RETURN") return false;
    if (is_default_deny(table, inner, visited)) return true;
  }
  return false;
}

// Returns the index of the firewall's default deny rule, or the number of rules if there is none.
size_t find_default_deny(const FilterTable& table, const Rules& rules) {
  std::set<std::string> visited;
  size_t index = 0;
  while (index < rules.size() && !is_default_deny(table, rules[index], visited)) ++index;
  return index;
}

// Returns the index in `rules` at which the firewall's default handling begins: the default deny rule, or the
// rules before it that log what it is about to drop.
size_t start_of_default(const FilterTable& table, const Rules& rules) {
  size_t index = find_default_deny(table, rules);
  for (size_t i = 0; i < index; ++i)
    // ufw's "after" chains follow the administrator's rules.
    if (is_ufw_chain(rules[i].target) && rules[i].target.contains("-after-")) return i;
  while (index > 0 && rules[index - 1].target == "LOG") --index;
  return index;
}

// Returns the index in `rules` at which the jump to PANAL-DROP belongs: before the default deny rule, and
// before ufw's chains. ufw's stock rules accept forwarded pings, which the host did not forward before.
size_t slot_for_drop_jump(const FilterTable& table, const Rules& rules) {
  const size_t index = find_default_deny(table, rules);
  for (size_t i = 0; i < index; ++i)
    if (is_ufw_chain(rules[i].target)) return i;
  return index;
}

// Returns the bridges that Docker or libvirt filters. Their rules must also apply to traffic from Panal's
// containers.
std::set<std::string> protected_bridges(const FilterTable& table, const FilterSpec& spec) {
  std::set<std::string> out;
  for (const auto& [name, chain] : table) {
    // Docker and libvirt name their bridges as the output interface in these chains, or in a jump to DOCKER.
    const bool protects = (name.starts_with("DOCKER") && name != kUserChain) || name == "LIBVIRT_FWI";
    for (const auto& rule : chain.rules)
      if ((protects || rule.target == "DOCKER") && !rule.out.empty() && !spec.interfaces.contains(rule.out))
        out.insert(rule.out);
  }
  return out;
}

void add_both_directions(Rules& rules, const std::string& interface, const char* target) {
  rules.push_back({.in = interface, .target = target});
  rules.push_back({.out = interface, .target = target});
}

// Returns the rules of PANAL-FORWARD. They accept the traffic of Panal's interfaces, except to and from
// protected bridges.
Rules forward_rules(const FilterTable& table, const FilterSpec& spec) {
  Rules out;
  for (const auto& bridge : protected_bridges(table, spec)) add_both_directions(out, bridge, "RETURN");
  for (const auto& interface : spec.interfaces) add_both_directions(out, interface, "ACCEPT");
  return out;
}

// Returns the rules of PANAL-DROP, which drop the forwarded traffic that belongs to no known network.
Rules drop_rules(const FilterTable& table, const FilterSpec& spec) {
  Rules out;
  // With br_netfilter, frames within a bridge pass FORWARD too. They never depended on IP forwarding.
  for (const auto& bridge : spec.other_bridges)
    out.push_back({.in = bridge, .out = bridge, .target = "RETURN"});
  for (const auto& bridge : protected_bridges(table, spec)) out.push_back({.out = bridge, .target = "DROP"});
  for (const auto& interface : spec.interfaces) add_both_directions(out, interface, "RETURN");
  for (const auto& bridge : spec.other_bridges)
    if (is_managed_bridge(bridge)) add_both_directions(out, bridge, "RETURN");
  out.push_back({.target = "DROP"});
  return out;
}

// The ports that the administrator's own INPUT rules accept, perhaps from some addresses only.
std::set<std::pair<uint8_t, uint16_t>> accepted_ports(const FilterTable& table) {
  std::set<std::pair<uint8_t, uint16_t>> out;
  std::set<std::string> visited{kInputChain};
  std::vector<std::string> pending{"INPUT"};
  while (!pending.empty()) {
    const Rules& rules = rules_of(table, pending.back());
    pending.pop_back();
    for (const auto& rule : rules) {
      if (table.contains(rule.target) && visited.insert(rule.target).second) pending.push_back(rule.target);
      if (rule.target != "ACCEPT") continue;
      for (const uint16_t port : rule.ports) out.emplace(rule.protocol, port);
    }
  }
  return out;
}

// Returns the rules of PANAL-INPUT, which accept the ports in `spec` and, if requested, ESP and VRRP.
Rules input_rules(const FilterTable& table, const FilterSpec& spec) {
  Rules out;
  const auto accepted = accepted_ports(table);
  // A port that the administrator accepts is left alone, so that a restriction to some addresses holds.
  const auto open = [&](uint8_t protocol, uint16_t port) {
    if (!accepted.contains({protocol, port}))
      out.push_back({.protocol = protocol, .ports = {port}, .target = "ACCEPT"});
  };
  for (const uint16_t port : spec.tcp_ports) open(IPPROTO_TCP, port);
  for (const uint16_t port : spec.udp_ports) open(IPPROTO_UDP, port);
  if (spec.esp) out.push_back({.protocol = IPPROTO_ESP, .target = "ACCEPT"});
  if (spec.vrrp) out.push_back({.protocol = kVrrpProtocol, .target = "ACCEPT"});
  return out;
}

// Appends the deletions and insertions that turn `current` into `desired`. In `desired`, a rule that stays
// has its current ID, and a new rule has the ID 0.
void add_edits(const std::string& chain, const Rules& current, const Rules& desired, Edits& edits) {
  std::set<uint64_t> kept;
  for (const auto& rule : desired) kept.insert(rule.id);
  for (auto rule = current.rbegin(); rule != current.rend(); ++rule)
    if (!kept.contains(rule->id)) edits.push_back({Kind::kDelete, chain, *rule});
  // Each insertion has both its position and the ID of the next rule that stays, or 0 if there is none.
  size_t next = 0;
  for (size_t i = 0; i < desired.size(); ++i) {
    if (desired[i].id != 0) continue;
    while (next < desired.size() && (next < i || desired[next].id == 0)) ++next;
    edits.push_back({Kind::kInsert, chain, desired[i], i + 1, next < desired.size() ? desired[next].id : 0});
  }
}

// Adds the edits that make the chain equal to `desired`, and keeps the rules that are already in order.
void reconcile_own_chain(const FilterTable& table, const std::string& chain, Rules desired, Edits& edits) {
  if (!table.contains(chain)) edits.push_back({Kind::kAddChain, chain});
  const Rules& current = rules_of(table, chain);
  // Each desired rule that already exists in the right order takes over that rule's ID, and so stays.
  auto cursor = current.begin();
  for (auto& rule : desired) {
    const auto found = std::find_if(cursor, current.end(), [&](const auto& r) { return r.same_as(rule); });
    if (found == current.end()) continue;
    rule.id = found->id;
    cursor = found + 1;
  }
  add_edits(chain, current, desired, edits);
}

// The jumps that Panal maintains in one built-in chain. A slot is the number of other rules before a jump.
class Jumps {
 public:
  // With `with_user_chain`, the jump to DOCKER-USER also counts as Panal's.
  Jumps(const FilterTable& table, std::string chain, bool with_user_chain)
      : chain_(std::move(chain)), current_(rules_of(table, chain_)) {
    for (const auto& rule : current_) {
      const bool is_user_jump = with_user_chain && rule.target == kUserChain && rule.is_unconditional();
      if (is_user_jump || is_own_chain(rule.target))
        slots_.try_emplace(rule.target, others_.size());
      else
        others_.push_back(rule);
    }
  }

  const Rules& others() const { return others_; }
  // Returns the slot of the first existing jump to `target`, or 0 if there is none.
  size_t current_slot(const std::string& target) const {
    const auto found = slots_.find(target);
    return found == slots_.end() ? 0 : found->second;
  }
  // Requests a jump to `target` at `slot`. Jumps with the same slot keep the order of these calls.
  void place(const std::string& target, size_t slot) { desired_.emplace(slot, target); }

  // Adds the edits that leave only the jumps passed to place(). Without any, all of Panal's jumps are
  // removed.
  void add_edits_to(Edits& edits) const {
    Rules desired;
    auto jump = desired_.begin();
    for (size_t slot = 0; slot <= others_.size(); ++slot) {
      for (; jump != desired_.end() && jump->first == slot; ++jump)
        desired.push_back({.target = jump->second});
      if (slot < others_.size()) desired.push_back(others_[slot]);
    }
    if (!std::ranges::equal(current_, desired, &FilterRule::same_as))
      add_edits(chain_, current_, desired, edits);
  }

 private:
  std::string chain_;
  const Rules& current_;
  Rules others_;
  std::map<std::string, size_t> slots_;
  std::multimap<size_t, std::string> desired_;
};

// Returns the slot for the jump to `target`, which is just before the firewall's default handling. If a rule
// that drops everything precedes the existing jump, the jump stays there, because that rule blocks it on
// purpose.
size_t accept_slot(const FilterTable& table, const Jumps& jumps, const char* target) {
  const size_t current = jumps.current_slot(target);
  const bool is_blocked = std::ranges::any_of(std::span(jumps.others()).first(current), drops_all);
  return is_blocked ? current : start_of_default(table, jumps.others());
}

// Adds the edits for PANAL-FORWARD, PANAL-DROP and DOCKER-USER, and for the jumps to them in FORWARD.
void reconcile_forward(const FilterTable& table, const FilterSpec& spec, Edits& edits) {
  for (const char* chain : {"FORWARD", kUserChain})
    if (!table.contains(chain)) edits.push_back({Kind::kAddChain, chain});
  reconcile_own_chain(table, kForwardChain, forward_rules(table, spec), edits);
  if (spec.drop_others) reconcile_own_chain(table, kDropChain, drop_rules(table, spec), edits);

  Jumps jumps(table, "FORWARD", /*with_user_chain=*/true);
  const size_t accept = accept_slot(table, jumps, kForwardChain);
  const size_t drop = spec.drop_others ? slot_for_drop_jump(table, jumps.others()) : accept;
  // DOCKER-USER keeps its place, unless it must move up to see packets before Panal's chains do.
  jumps.place(kUserChain, std::min({jumps.current_slot(kUserChain), accept, drop}));
  jumps.place(kForwardChain, accept);
  if (spec.drop_others) jumps.place(kDropChain, drop);
  jumps.add_edits_to(edits);
}

void remove_chain(const FilterTable& table, const std::string& chain, Edits& edits) {
  if (!table.contains(chain)) return;
  add_edits(chain, rules_of(table, chain), {}, edits);
  edits.push_back({Kind::kRemoveChain, chain});
}

// Adds the edits that remove Panal's jumps from FORWARD, and the chains PANAL-FORWARD and DOCKER-USER.
// DOCKER-USER stays if it has the administrator's rules, or if Docker uses it.
void remove_forward(const FilterTable& table, Edits& edits) {
  const bool with_user_chain =
      table.contains(kForwardChain) && !table.contains("DOCKER") && rules_of(table, kUserChain).empty();
  Jumps(table, "FORWARD", with_user_chain).add_edits_to(edits);
  remove_chain(table, kForwardChain, edits);
  if (with_user_chain) remove_chain(table, kUserChain, edits);
}

// PANAL-INPUT and the jump to it exist only while there are ports to open. A table without an INPUT chain
// drops no input, so it needs neither.
void reconcile_input(const FilterTable& table, const FilterSpec& spec, Edits& edits) {
  const Rules rules = spec.enabled && table.contains("INPUT") ? input_rules(table, spec) : Rules{};
  Jumps jumps(table, "INPUT", /*with_user_chain=*/false);
  if (!rules.empty()) {
    reconcile_own_chain(table, kInputChain, rules, edits);
    jumps.place(kInputChain, accept_slot(table, jumps, kInputChain));
  }
  jumps.add_edits_to(edits);
  if (rules.empty()) remove_chain(table, kInputChain, edits);
}

}  // namespace

std::vector<FilterEdit> reconcile_filter(const FilterTable& table, const FilterSpec& spec) {
  Edits edits;
  if (spec.enabled)
    reconcile_forward(table, spec, edits);
  else
    remove_forward(table, edits);
  // Panal stops dropping forwarded packets. If requested, the FORWARD policy takes that over for Docker.
  if ((!spec.enabled || !spec.drop_others) && table.contains(kDropChain)) {
    remove_chain(table, kDropChain, edits);
    if (spec.hand_over_to_docker && table.contains("DOCKER") && table.contains("FORWARD"))
      edits.push_back({Kind::kSetDropPolicy, "FORWARD"});
  }
  reconcile_input(table, spec, edits);
  return edits;
}

size_t blocking_rule(const FilterTable& table) {
  const Rules& rules = rules_of(table, "FORWARD");
  for (size_t i = 0; i < rules.size() && rules[i].target != kForwardChain; ++i)
    if (drops_all(rules[i])) return i + 1;
  return 0;
}

bool is_managed_bridge(std::string_view name) {
  constexpr std::string_view kPrefixes[] = {"cni", "incusbr", "lxcbr", "lxdbr", "podman", "virbr"};
  return std::ranges::any_of(kPrefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace panal::firewall
