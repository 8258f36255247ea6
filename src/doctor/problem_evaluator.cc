#include "doctor/problem_evaluator.h"

#include "agent/fact_source.h"
#include "doctor/address_checks.h"
#include "doctor/deployment_checks.h"
#include "doctor/ingress_checks.h"
#include "doctor/path_checks.h"
#include "doctor/project_checks.h"
#include "doctor/volume_checks.h"
#include "doctor/workload_checks.h"
#include "node/swarm_node.h"

namespace panal {

size_t LeaderReports::size() const {
  size_t count = volumes.size() + ingress.routes.size();
  for (const auto& [state, containers] : findings.container_counts) count += containers;
  return count;
}

Task<WorkloadFindings> ProblemEvaluator::fetch_findings(FindingQuery query) {
  const ManagerPtr manager = swarm_.manager();
  if (!manager) co_return WorkloadFindings{};
  query.asking_node_id = swarm_.node_id();
  co_return co_await manager->findings().find(std::move(query));
}

Task<void> ProblemEvaluator::fetch_manager_reports(LeaderReports& reports) {
  if (const ManagerPtr manager = swarm_.manager())
    if (auto shortages = co_await manager->image_shortages().list()) reports.images = std::move(*shortages);
  reports.findings = co_await fetch_findings({});
}

const NodeFacts* ProblemEvaluator::own_facts() const {
  return swarm_.facts() ? swarm_.facts()->current() : nullptr;
}

WorkloadFindings ProblemEvaluator::with_own_containers(WorkloadFindings findings) const {
  if (const NodeFacts* facts = own_facts())
    add_own_containers(swarm_.node_id(), node_name_, *facts, findings);
  return findings;
}

SwarmFacts ProblemEvaluator::swarm_facts(const Manager& manager, const ProbeResults& probes,
                                         bool has_leader) const {
  const Store& store = manager.store();
  SwarmFacts facts{.now = loop_.wall_now(),
                   .self_id = swarm_.node_id(),
                   .has_leader = has_leader,
                   .data_port = swarm_.membership().data_port,
                   .transport_error = swarm_.connection_errors().transport,
                   .nodes = probes.nodes};
  if (const auto ca = crypto_.subject(store.cluster.ca_certificate)) facts.ca_expiry = ca->expires;
  const RotationStatus rotation = swarm_.ca().rotation_status(store);
  facts.has_outdated_backup = rotation.has_outdated_backup;
  if (rotation.is_in_progress) {
    CaRotationFacts& ca_rotation = facts.ca_rotation.emplace(CaRotationFacts{rotation.started});
    for (const Node* node : rotation.blocking_nodes) ca_rotation.blocking_nodes.insert(node->meta.id);
  }
  for (const auto& [raft_id, node_ids] : store.indexes.nodes_by_raft_id.all())
    for (const std::string& id : node_ids)
      if (std::string error = manager.log_error(store.node(id)->raft_id); !error.empty())
        facts.log_errors[id] = std::move(error);
  return facts;
}

DoctorReport ProblemEvaluator::evaluate(const LeaderReports& reports, const ProbeResults& probes,
                                        std::optional<bool> has_leader) const {
  DoctorReport report;
  const ManagerPtr manager = swarm_.manager();
  if (manager) {
    const bool knows_leader = manager->replica().leader_id() != 0;
    report = check_swarm(manager->store(), swarm_facts(*manager, probes, has_leader.value_or(knows_leader)));
  } else if (swarm_.is_member() && !swarm_.is_locked()) {
    report.notes.emplace_back(
        swarm_.is_connected()
            ? "Only this node was checked. Run `panal doctor` on a manager to check the swarm."
            : "Only this node was checked. The swarm can be checked once a manager is reachable.");
  }
  report.problems.insert(report.problems.begin(), probes.own_problems.begin(), probes.own_problems.end());
  report.hints.insert(report.hints.begin(), probes.own_hints.begin(), probes.own_hints.end());
  // A worker without a connection does not know which of its peers are merely down, so its probes say more.
  if (manager || swarm_.is_connected() || probes.own_problems.empty())
    check_paths(reports.paths, probes.nodes, report);
  if (manager)
    check_volumes(manager->store(), reports.volumes, report);
  else if (!reports.volumes.empty())
    check_volumes(Store(), reports.volumes, report);
  if (manager) check_images(manager->store(), reports.images, report);
  check_workloads(manager ? &manager->store() : nullptr, with_own_containers(reports.findings), report);
  if (manager) check_deployments(manager->store(), loop_.wall_now(), report);
  if (manager) check_projects(manager->store(), reports.findings, loop_.wall_now(), report);
  check_http_ingress(reports.ingress, loop_.wall_now(), report);
  if (manager) check_floating_address(manager->store(), reports.findings, report);
  return report;
}

}  // namespace panal
