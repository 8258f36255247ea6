#include "sys/firewall/filter_plan.h"

#include <doctest/doctest.h>

#include "sys/firewall/iptables_text.h"

namespace panal::firewall {
namespace {

using Names = std::vector<std::string>;

// Applies the plan as the kernel would, and checks that a second plan is empty.
FilterTable reconciled(FilterTable table, const FilterSpec& spec) {
  uint64_t next_id = 1000;
  for (const auto& edit : reconcile_filter(table, spec)) {
    auto& rules = table[edit.chain].rules;
    if (edit.kind == FilterEdit::Kind::kDelete)
      REQUIRE(std::erase_if(rules, [&](const FilterRule& rule) { return rule.id == edit.rule.id; }) == 1);
    if (edit.kind == FilterEdit::Kind::kSetDropPolicy) table[edit.chain].policy_drop = true;
    if (edit.kind == FilterEdit::Kind::kInsert) {
      REQUIRE(edit.position <= rules.size() + 1);
      const auto index = rules.begin() + static_cast<std::ptrdiff_t>(edit.position - 1);
      CHECK(edit.before == (index == rules.end() ? 0 : index->id));
      rules.insert(index, edit.rule)->id = next_id++;
    }
    if (edit.kind != FilterEdit::Kind::kRemoveChain) continue;
    CHECK(rules.empty());
    table.erase(edit.chain);
  }
  CHECK(reconcile_filter(table, spec).empty());
  for (auto& [name, chain] : table)
    for (size_t i = 0; i < chain.rules.size(); ++i) chain.rules[i].id = i + 1;
  return table;
}

// Each rule as "IN>OUT :PORT TARGET", without the parts that it does not have.
Names describe(const FilterTable& table, const std::string& chain) {
  Names out;
  for (const auto& rule : table.at(chain).rules) {
    std::string text = rule.in.empty() && rule.out.empty() ? "" : rule.in + ">" + rule.out + " ";
    for (const uint16_t port : rule.ports) text += ":" + std::to_string(port) + " ";
    out.push_back(text + rule.target);
  }
  return out;
}

const FilterSpec kSwarm{
    .interfaces = {"panal0"}, .tcp_ports = {2377, 7946}, .udp_ports = {4789}, .drop_others = true};

constexpr const char* kUfw = R"(:INPUT DROP [0:0]
:FORWARD DROP [0:0]
-A INPUT -j ufw-before-input
-A INPUT -j ufw-after-input
-A FORWARD -j ufw-before-forward
-A FORWARD -j ufw-after-forward
-A FORWARD -i wg0 -j ACCEPT
-A ufw-before-input -j ufw-not-local
-A ufw-before-input -j ufw-user-input
-A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN
-A ufw-not-local -j DROP
-A ufw-user-input -s 10.0.0.0/8 -p tcp -m multiport --dports 22,2377 -m comment --comment "a \" -j DROP" -j ACCEPT
-A ufw-user-input -p tcp -m tcp --dport 4789 -j ACCEPT
-A ufw-user-input -p tcp -m tcp ! --dport 7946 -j ACCEPT
)";

}  // namespace

TEST_CASE("filter plan: a host without a firewall gets the forward chains, and loses them again") {
  const FilterTable table = reconciled({}, kSwarm);
  CHECK(describe(table, "FORWARD") == Names{kUserChain, kForwardChain, kDropChain});
  CHECK(describe(table, kForwardChain) == Names{"panal0> ACCEPT", ">panal0 ACCEPT"});
  CHECK(describe(table, kDropChain) == Names{"panal0> RETURN", ">panal0 RETURN", "DROP"});
  CHECK(!table.contains(kInputChain));
  const FilterTable removed = reconciled(table, {.enabled = false});
  CHECK(removed.size() == 1);
  CHECK(removed.at("FORWARD").rules.empty());
}

TEST_CASE("filter plan: ufw's explicit rules come first, and a port that they accept is left to them") {
  const FilterTable table = reconciled(parse_iptables_save(kUfw), kSwarm);
  CHECK(describe(table, "INPUT") == Names{"ufw-before-input", kInputChain, "ufw-after-input"});
  CHECK(describe(table, kInputChain) == Names{":7946 ACCEPT", ":4789 ACCEPT"});
  CHECK(describe(table, "FORWARD") == Names{kUserChain, kDropChain, "ufw-before-forward", kForwardChain,
                                            "ufw-after-forward", "wg0> ACCEPT"});
  CHECK(!reconciled(table, {.interfaces = {"panal0"}}).contains(kInputChain));
}

TEST_CASE(
    "filter plan: the jumps move behind new rules, but stay before the rules that log and reject the rest") {
  const FilterTable table = reconciled(parse_iptables_save(R"(-A FORWARD -j PANAL-FORWARD
-A FORWARD -j PANAL-FORWARD
-A FORWARD -s 10.0.0.1 -j DROP
-A FORWARD -m limit --limit 3/min -j LOG
-A FORWARD -j zones
-A zones -g public
-A public -j REJECT --reject-with icmp-port-unreachable
-A DOCKER-USER -j DROP
)"),
                                       {});
  CHECK(describe(table, "FORWARD") == Names{kUserChain, "DROP", kForwardChain, "LOG", "zones"});
  CHECK(blocking_rule(table) == 0);
  CHECK(reconciled(table, {.enabled = false}).contains(kUserChain));
}

TEST_CASE("filter plan: a drop that was inserted above the jump keeps blocking") {
  const FilterTable table =
      reconciled(parse_iptables_save("-A FORWARD -j DROP\n-A FORWARD -j PANAL-FORWARD\n"), {});
  CHECK(describe(table, "FORWARD") == Names{kUserChain, "DROP", kForwardChain});
  CHECK(blocking_rule(table) == 2);
}

TEST_CASE("filter plan: Docker's bridges stay closed to Panal's containers, also after Panal is removed") {
  FilterSpec spec = kSwarm;
  spec.other_bridges = {"docker0", "podman0"};
  const FilterTable table = reconciled(parse_iptables_save(R"(:DOCKER - [0:0]
-A FORWARD -o docker0 -j DOCKER
-A FORWARD -i docker0 ! -o docker0 -j ACCEPT
)"),
                                       spec);
  CHECK(describe(table, kForwardChain) ==
        Names{"docker0> RETURN", ">docker0 RETURN", "panal0> ACCEPT", ">panal0 ACCEPT"});
  CHECK(describe(table, kDropChain) == Names{"docker0>docker0 RETURN", "podman0>podman0 RETURN",
                                             ">docker0 DROP", "panal0> RETURN", ">panal0 RETURN",
                                             "podman0> RETURN", ">podman0 RETURN", "DROP"});
  const FilterTable removed = reconciled(table, {.enabled = false, .hand_over_to_docker = true});
  CHECK(removed.at("FORWARD").policy_drop);
  CHECK(removed.contains(kUserChain));
}

TEST_CASE("filter plan: an interface name stays one argument of iptables-restore") {
  const std::string name = R"(-j"\)";
  const std::string text =
      format_iptables_restore({{FilterEdit::Kind::kInsert, "C", {.in = name, .target = "ACCEPT"}, 1}});
  CHECK(text == "*filter\n-I C 1 -i \"-j\\\"\\\\\" -j ACCEPT\nCOMMIT\n");
  CHECK(parse_iptables_save(R"(-A C -i "-j\"\\" -j ACCEPT)").at("C").rules.at(0).in == name);
}

}  // namespace panal::firewall
