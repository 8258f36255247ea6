#include "doctor/address_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "doctor/node_checks.h"
#include "model/cluster_state.h"
#include "swarm/spec/address_candidates.h"

namespace panal {

// Returns whether a candidate that is not down has yet to take part in the election.
static bool has_starting_candidate(const Store& store, const FloatingAddress& floating,
                                   const WorkloadFindings& findings) {
  return std::ranges::any_of(choose_address_candidates(store, floating), [&](const std::string& id) {
    const auto facts = findings.floating_address.find(id);
    if (facts == findings.floating_address.end()) return store.node(id)->state != NodeState::kDown;
    return facts->second.address != floating.address || facts->second.role == AddressRole::kStarting;
  });
}

static std::string explain_missing_holder(const Store& store, const FloatingAddress& floating,
                                          const WorkloadFindings& findings) {
  for (const auto& [id, facts] : findings.floating_address)
    if (is_failure(facts.role)) return facts.error;
  return explain_missing_candidates(store, floating);
}

static std::string list_standalone_sites(const Store& store,
                                         const std::map<std::string, std::vector<std::string>>& sites) {
  std::vector<std::string> names;
  for (const auto& [id, containers] : sites)
    if (const Node* node = store.node(id))
      for (const std::string& container : containers)
        names.push_back(container + " on " + display_name(*node));
  return list_first_names(std::move(names));
}

static std::string list_unserved_sites(const Store& store, const WorkloadFindings& findings) {
  auto sites = findings.standalone_sites;
  for (const auto& [id, facts] : findings.floating_address)
    if (facts.role == AddressRole::kHolder) sites.erase(id);
  return list_standalone_sites(store, sites);
}

// Returns the facts of a holder, with its ID.
static std::pair<std::string, AddressFacts> find_address_holder(const Store& store,
                                                                const std::string& address,
                                                                const WorkloadFindings& findings) {
  for (const auto& [id, facts] : findings.floating_address)
    if (facts.role == AddressRole::kHolder && facts.address == address && store.node(id)) return {id, facts};
  return {};
}

AddressReport judge_floating_address(const Store& store, const WorkloadFindings& findings) {
  AddressReport report;
  std::vector<std::string> standby;
  const auto floating = active_floating_address(store);
  for (const auto& [id, facts] : findings.floating_address) {
    const Node* node = store.node(id);
    if (!node || (floating && facts.address != floating->address)) continue;
    if (facts.role == AddressRole::kHolder) report.holders.push_back(display_name(*node));
    if (facts.role != AddressRole::kStandby) continue;
    report.standby.push_back(display_name(*node));
    standby.push_back(display_name(*node) + (facts.error.empty() ? "" : " (" + facts.error + ")"));
  }
  std::ranges::sort(report.holders);
  std::ranges::sort(report.standby);
  if (!floating) return report;

  report.address = floating->address;
  for (const std::string& id : choose_address_candidates(store, *floating))
    if (store.node(id)->state == NodeState::kDown) report.down.push_back(display_name(*store.node(id)));
  if (const std::string sites = list_standalone_sites(store, findings.standalone_sites); !sites.empty())
    report.warnings.push_back(
        "the sites and ports of standalone containers respond at the address only while their node holds "
        "it: " +
        sites);
  const std::string unserved = list_unserved_sites(store, findings);
  const auto conclude = [&](WorkloadState state, const std::string& text) {
    report.state = state;
    report.message = report.address + " " + text;
    if (state == WorkloadState::kWorking && !unserved.empty())
      report.message += "; it does not serve " + unserved;
    return report;
  };
  if (findings.source != WorkloadFindings::Source::kLeader)
    return conclude(WorkloadState::kUnknown, "has an unknown holder, because no leader responds");
  if (report.holders.size() > 1)
    return conclude(WorkloadState::kFailing, "is on several nodes: " + list_first_names(report.holders));
  const AddressFacts holder = find_address_holder(store, floating->address, findings).second;
  if (!holder.error.empty())
    return conclude(WorkloadState::kFailing,
                    "is on " + report.holders[0] + ", but is also used by " + holder.error);
  if (!holder.priority_fault.empty())
    return conclude(
        WorkloadState::kFailing,
        "is on " + report.holders[0] + ", but may not move when it should, because " + holder.priority_fault);
  if (report.holders.size() == 1 && !report.standby.empty())
    return conclude(WorkloadState::kWorking,
                    "is on " + report.holders[0] + "; standby: " + list_first_names(standby));
  if (has_starting_candidate(store, *floating, findings))
    return conclude(WorkloadState::kStarting,
                    report.holders.empty() ? "has no holder yet" : "is on " + report.holders[0]);
  if (report.holders.size() == 1)
    return conclude(WorkloadState::kWorking, "is on " + report.holders[0] + "; no other node can take over");
  // A node stands by only while it hears a holder.
  if (!report.standby.empty() && !report.down.empty())
    return conclude(WorkloadState::kUnknown,
                    "is on a node that is disconnected: " + list_first_names(report.down));
  if (!report.standby.empty())
    return conclude(WorkloadState::kFailing,
                    fmt::format("has no known holder: another machine advertises its VRRP router ID {}",
                                floating->router_id));
  return conclude(WorkloadState::kFailing,
                  "has no holder: " + explain_missing_holder(store, *floating, findings));
}

static Problem failing_address_candidate(const Node& node, const AddressFacts& facts) {
  Problem problem{
      .kind = ProblemKind::kFloatingAddress, .node = display_name(node), .object = "node/" + node.meta.id};
  problem.message = fmt::format("The node {} cannot hold the floating address {}: {}.", problem.node,
                                facts.address, facts.error);
  if (facts.role == AddressRole::kInUse) {
    problem.fix = "Give that device another address, or choose another floating address.";
    problem.commands = {"panal swarm floating-address ADDRESS"};
    return problem;
  }
  problem.fix =
      facts.role == AddressRole::kNoKeepalived ? "Install the package keepalived" : "Remove the cause";
  problem.fix += " on that node, or exclude the node.";
  problem.commands = {
      fmt::format("panal node update --label-add {}=no {}", kFloatingAddressLabel, node.meta.id)};
  return problem;
}

// This is only a hint, because clients may use the nodes' own addresses.
static void check_standalone_sites(const Store& store, const WorkloadFindings& findings,
                                   const AddressReport& verdict, DoctorReport& report) {
  const std::string names = list_unserved_sites(store, findings);
  if (names.empty()) return;
  report.hints.push_back(
      {.kind = ProblemKind::kStandaloneSites,
       .message = fmt::format("The floating address {} is on {}, so it does not serve the "
                              "sites and published ports of these standalone containers: {}.",
                              verdict.address, verdict.holders[0], names),
       .fix = "Run them as services, or point their names and port forwardings to their nodes' own "
              "addresses. On its node, \"panal port NAME\" lists a container's ports.",
       .commands = {"panal ingress ls"},
       .object = "swarm"});
}

void check_floating_address(const Store& store, const WorkloadFindings& findings, DoctorReport& report) {
  const auto floating = active_floating_address(store);
  if (!floating) return;
  for (const auto& [id, facts] : findings.floating_address)
    if (const Node* node = store.node(id); node && is_failure(facts.role))
      report.problems.push_back(failing_address_candidate(*node, facts));

  const AddressReport verdict = judge_floating_address(store, findings);
  if (verdict.holders.size() == 1) check_standalone_sites(store, findings, verdict, report);
  if (verdict.state != WorkloadState::kFailing) return;
  Problem problem{.kind = ProblemKind::kFloatingAddress,
                  .message = "The floating address " + verdict.message + ".",
                  .object = "swarm"};
  const auto [holder_id, holder] = find_address_holder(store, floating->address, findings);
  if (verdict.holders.empty()) {
    problem.fix = verdict.standby.empty() ? "Make a node in " + floating->subnet + " available"
                                          : "Stop keepalived on that machine";
    problem.fix += ", or choose another address.";
    problem.commands = {"panal node ls", "panal swarm floating-address ADDRESS"};
    for (const std::string& id : choose_address_candidates(store, *floating))
      problem.caused_by.insert(ProblemSubject::node(id));
  } else if (verdict.holders.size() == 1 && holder.error.empty()) {
    problem.fix =
        "Remove the cause, which \"panal logs panal-address\" shows on that node, or exclude the node.";
    problem.commands = {
        fmt::format("panal node update --label-add {}=no {}", kFloatingAddressLabel, holder_id)};
  } else if (verdict.holders.size() == 1) {
    problem.fix = "Give that device or container another address, or choose another floating address.";
    problem.commands = {"panal swarm floating-address ADDRESS"};
  } else {
    problem.fix =
        "Let VRRP (IP protocol 112 to 224.0.0.18) pass between these nodes. Exclude a node that is on "
        "another LAN with the same subnet.";
    problem.commands = {fmt::format("panal node update --label-add {}=no NODE", kFloatingAddressLabel)};
  }
  report.problems.push_back(std::move(problem));
}

}  // namespace panal
