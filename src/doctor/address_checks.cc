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
  std::string error;
  for (const auto& [id, facts] : findings.floating_address) {
    if (facts.role == AddressRole::kStandby)
      return fmt::format("a disconnected node has it, or another device uses the VRRP router ID {}",
                         floating.router_id);
    if (error.empty()) error = facts.error;
  }
  return error.empty() ? explain_missing_candidates(store, floating) : error;
}

AddressReport judge_floating_address(const Store& store, const WorkloadFindings& findings) {
  AddressReport report;
  const auto floating = active_floating_address(store);
  for (const auto& [id, facts] : findings.floating_address) {
    const Node* node = store.node(id);
    if (!node || (floating && facts.address != floating->address)) continue;
    if (facts.role == AddressRole::kHolder) report.holders.push_back(display_name(*node));
    if (facts.role == AddressRole::kStandby) report.standby.push_back(display_name(*node));
  }
  std::ranges::sort(report.holders);
  std::ranges::sort(report.standby);
  if (!floating) return report;

  report.address = floating->address;
  const auto conclude = [&report](WorkloadState state, const std::string& text) {
    report.state = state;
    report.message = report.address + " " + text;
    return report;
  };
  if (findings.source != WorkloadFindings::Source::kLeader)
    return conclude(WorkloadState::kUnknown, "has an unknown holder, because no leader responds");
  if (report.holders.size() > 1)
    return conclude(WorkloadState::kFailing, "is on several nodes: " + list_first_names(report.holders));
  if (report.holders.size() == 1 && !report.standby.empty())
    return conclude(WorkloadState::kWorking,
                    "is on " + report.holders[0] + "; standby: " + list_first_names(report.standby));
  if (has_starting_candidate(store, *floating, findings))
    return conclude(WorkloadState::kStarting,
                    report.holders.empty() ? "has no holder yet" : "is on " + report.holders[0]);
  if (report.holders.size() == 1)
    return conclude(WorkloadState::kWorking, "is on " + report.holders[0] + "; no other node can take over");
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

void check_floating_address(const Store& store, const WorkloadFindings& findings, DoctorReport& report) {
  const auto floating = active_floating_address(store);
  if (!floating) return;
  for (const auto& [id, facts] : findings.floating_address)
    if (const Node* node = store.node(id); node && !facts.error.empty())
      report.problems.push_back(failing_address_candidate(*node, facts));

  const AddressReport verdict = judge_floating_address(store, findings);
  if (verdict.state != WorkloadState::kFailing) return;
  Problem problem{.kind = ProblemKind::kFloatingAddress,
                  .message = "The floating address " + verdict.message + ".",
                  .object = "swarm"};
  if (verdict.holders.empty()) {
    problem.fix = fmt::format("Make a node in {} available, or choose another address.", floating->subnet);
    problem.commands = {"panal node ls", "panal swarm floating-address ADDRESS"};
    for (const std::string& id : choose_address_candidates(store, *floating))
      problem.caused_by.insert(ProblemSubject::node(id));
  } else {
    problem.fix =
        "Let VRRP (IP protocol 112 to 224.0.0.18) pass between these nodes. Exclude a node that is on "
        "another LAN with the same subnet.";
    problem.commands = {fmt::format("panal node update --label-add {}=no NODE", kFloatingAddressLabel)};
  }
  report.problems.push_back(std::move(problem));
}

}  // namespace panal
