#include "swarm/verdict/findings.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include "base/text.h"
#include "model/cluster_state.h"
#include "model/status_report.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/verdict/service_verdict.h"

namespace panal {

// Those with the lowest rank come first.
static int attention_rank(WorkloadState state) {
  using enum WorkloadState;
  constexpr std::array kOrder = {kFailing, kWaiting, kUnknown, kStarting, kWorking, kStopped};
  return static_cast<int>(std::ranges::find(kOrder, state) - kOrder.begin());
}

static void collect_port_findings(const Store& store, const LeaderFacts& facts, WallTime now,
                                  WorkloadFindings& findings) {
  std::vector<std::pair<std::string, ServicePorts>> found;
  for (const auto& [id, service] : store.services) {
    if (ServicePorts ports = judge_service_ports(store, facts, service, now); !ports.empty())
      found.emplace_back(id, std::move(ports));
    if (findings.without_health_check.size() < kMaxUncheckedSites &&
        has_unchecked_routes(store, facts.reported, service))
      findings.without_health_check.push_back(service.spec.name);
  }
  std::stable_partition(found.begin(), found.end(), [](const auto& entry) {
    return entry.second.is_failing() || entry.second.paused_tasks > 0;
  });
  found.resize(std::min(found.size(), kMaxPortFindings));
  findings.ports.insert(found.begin(), found.end());
}

static void note_missing_health_check(const ContainerFacts& container, WorkloadFindings& findings) {
  if (!container.routed_ports.empty() && container.listeners && container.listeners->has_no_health_check &&
      findings.without_health_check.size() < kMaxUncheckedSites)
    findings.without_health_check.push_back(container.name);
}

static void collect_container_findings(const Store& store, const ReportedFacts& facts,
                                       const FindingQuery& query, WorkloadFindings& findings) {
  struct Candidate {
    int rank = 0;
    const Node* node = nullptr;
    const ContainerFacts* container = nullptr;
  };
  std::vector<Candidate> candidates;
  for (const auto& [id, node] : store.nodes) {
    if (id == query.asking_node_id) continue;
    const NodeFacts* reported = facts.of(id);
    if (!reported) {
      if (node.state == NodeState::kReady && ++findings.unreported_node_count <= kMaxUnreportedNodeNames)
        findings.unreported_nodes.push_back(display_name(node));
      continue;
    }
    if (query.lists_all_containers) findings.omitted_containers += reported->omitted_containers;
    for (const ContainerFacts& container : reported->containers) {
      const WorkloadState last = judge_container_facts(container).state;
      const WorkloadState state = node.state == NodeState::kDown ? WorkloadState::kUnknown : last;
      ++findings.container_counts[std::string(name_of(state))];
      note_missing_health_check(container, findings);
      if (query.lists_all_containers || last == WorkloadState::kFailing)
        candidates.push_back({attention_rank(state), &node, &container});
    }
  }

  const size_t limit = query.lists_all_containers ? kMaxStatusWorkloads : kMaxFailingContainers;
  if (candidates.size() > limit) {
    std::ranges::stable_sort(candidates, {}, &Candidate::rank);
    findings.omitted_containers += candidates.size() - limit;
    candidates.resize(limit);
  }
  for (const auto& [rank, node, container] : candidates)
    findings.containers.push_back(
        {node->meta.id, display_name(*node), node->state == NodeState::kDown, *container});
}

// Returns its name with its published ports, or an empty string if it has neither such ports nor routes. The
// facts have only the TCP ports inside the container.
static std::string describe_node_bound_container(const ContainerFacts& container) {
  constexpr size_t kMaxNamedPorts = 4;
  std::vector<std::string> ports;
  for (const uint16_t port : container.published_ports | std::views::take(kMaxNamedPorts))
    ports.push_back(std::to_string(port) + "/tcp");
  if (container.published_ports.size() > kMaxNamedPorts || container.publishes_other_protocols)
    ports.emplace_back(ports.empty() ? "UDP or SCTP ports" : "more");
  if (!ports.empty()) return container.name + " (publishes its " + join(ports, ", ") + ")";
  return container.routed_ports.empty() && !container.has_external_route ? "" : container.name;
}

static void collect_address_findings(const Store& store, const ReportedFacts& facts,
                                     WorkloadFindings& findings) {
  // Former candidates report for a moment, too.
  constexpr size_t kMaxReports = size_t{8} * kMaxAddressCandidates;
  constexpr size_t kMaxSites = 2 * kMaxContainerFacts;  // The holder's alone cannot fill the list.
  size_t site_count = 0;
  for (const auto& [id, node] : store.nodes) {
    const NodeFacts* reported = facts.of(id);
    if (!reported || !facts.is_current(id) || node.state == NodeState::kDown) continue;
    if (reported->floating_address && findings.floating_address.size() < kMaxReports)
      findings.floating_address[id] = *reported->floating_address;
    if (!store.cluster.floating_address) continue;
    for (const ContainerFacts& container : reported->containers)
      if (std::string entry = describe_node_bound_container(container);
          !entry.empty() && ++site_count <= kMaxSites)
        findings.standalone_sites[id].push_back(std::move(entry));
  }
}

WorkloadFindings collect_findings(const Store& store, const LeaderFacts& facts, const FindingQuery& query,
                                  WallTime now) {
  WorkloadFindings findings;
  findings.source = WorkloadFindings::Source::kLeader;
  if (query.service_id.empty()) {
    collect_port_findings(store, facts, now, findings);
    collect_container_findings(store, facts.reported, query, findings);
    collect_address_findings(store, facts.reported, findings);
  } else if (const Service* service = store.service(query.service_id)) {
    if (ServicePorts ports = judge_service_ports(store, facts, *service, now); !ports.empty())
      findings.ports[query.service_id] = std::move(ports);
    findings.has_unconfirmed_task = find_unconfirmed_task(store, facts.reported, *service) != nullptr;
  }
  return findings;
}

void add_own_containers(const std::string& node_id, const std::string& node_name, const NodeFacts& facts,
                        WorkloadFindings& findings) {
  for (const ContainerFacts& container : facts.containers) {
    ++findings.container_counts[std::string(name_of(judge_container_facts(container).state))];
    note_missing_health_check(container, findings);
    findings.containers.push_back({.node_id = node_id, .node = node_name, .facts = container});
  }
}

// It is not a part of judge_service(), because a deployment that moves a service away from its data succeeds
// with a warning.
static void account_for_missing_data(const Store& store, const Service& service, WorkloadVerdict& verdict) {
  if (verdict.state != WorkloadState::kWorking) return;
  verdict.message = describe_missing_data(store, service);
  if (verdict.message.empty()) return;
  verdict.state = WorkloadState::kFailing;
  verdict.reason = WorkloadReason::kDataLeft;
  verdict.working -= std::min<uint64_t>(verdict.working, 1);
}

WorkloadVerdict judge_workload(const Store& store, const Service& service, const WorkloadFindings& findings,
                               WallTime now) {
  const auto found = findings.ports.find(service.meta.id);
  const ServicePorts ports = found == findings.ports.end() ? ServicePorts{} : found->second;
  WorkloadVerdict verdict = judge_service(store, service, ports, now).workload;
  account_for_missing_data(store, service, verdict);
  if (findings.source != WorkloadFindings::Source::kNone) return verdict;
  verdict.state = WorkloadState::kUnknown;
  verdict.reason = WorkloadReason::kNone;
  verdict.message = "the leader has not responded";
  return verdict;
}

WorkloadVerdict judge_awaited_service(const Store& store, const Service& service,
                                      const WorkloadFindings& findings, WallTime now) {
  WorkloadVerdict verdict = judge_workload(store, service, findings, now);
  const bool seems_sound =
      verdict.state == WorkloadState::kWorking || verdict.state == WorkloadState::kStarting;
  if (!seems_sound || verdict.reason != WorkloadReason::kNone) return verdict;

  const auto ports = findings.ports.find(service.meta.id);
  if (ports != findings.ports.end() && ports->second.unreported_tasks > 0)
    verdict.message = "a node has not reported the ports of its task";
  else if (findings.has_unconfirmed_task)
    verdict.message = kUnconfirmedTaskMessage;
  else
    return verdict;
  verdict.state = WorkloadState::kUnknown;
  return verdict;
}

WorkloadList list_workloads(const Store* store, const WorkloadFindings& findings, WallTime now) {
  WorkloadList list{.omitted = findings.omitted_containers};
  std::vector<WorkloadVerdict>& workloads = list.workloads;
  if (store)
    for (const auto& [id, service] : store->services)
      workloads.push_back(judge_workload(*store, service, findings, now));
  for (const NodeContainer& container : findings.containers) workloads.push_back(judge_container(container));

  std::ranges::sort(workloads, {}, [](const WorkloadVerdict& workload) {
    return std::tuple(attention_rank(workload.state), std::string_view(workload.name),
                      std::string_view(workload.node));
  });
  if (workloads.size() > kMaxStatusWorkloads) {
    list.omitted += workloads.size() - kMaxStatusWorkloads;
    workloads.resize(kMaxStatusWorkloads);
  }
  return list;
}

WorkloadCounts count_workloads(const Store* store, const WorkloadFindings& findings, WallTime now) {
  WorkloadCounts counts;
  // Each state has an entry, so that the series of a metric do not come and go.
  for (size_t i = 0; i < kWorkloadStateNames.size(); ++i) {
    const auto state = static_cast<WorkloadState>(i);
    const auto containers = findings.container_counts.find(std::string(name_of(state)));
    counts[{WorkloadType::kContainer, state}] =
        containers == findings.container_counts.end() ? 0 : containers->second;
    if (!store) continue;
    counts[{WorkloadType::kService, state}] = 0;
    counts[{WorkloadType::kJob, state}] = 0;
  }
  if (!store) return counts;
  for (const auto& [id, service] : store->services) {
    const WorkloadVerdict verdict = judge_workload(*store, service, findings, now);
    ++counts[{verdict.type, verdict.state}];
  }
  return counts;
}

}  // namespace panal
