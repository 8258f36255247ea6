#include "doctor/status_rows.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

#include "base/text.h"
#include "doctor/ingress_checks.h"

namespace panal {

// ---- Nodes

static NodeStatus node_status_row(const Node& node, uint64_t leader_raft_id) {
  NodeStatus row{node.meta.id, node.description.hostname, "worker", "unknown", std::nullopt};
  if (node.raft_id != 0) row.role = node.raft_id == leader_raft_id ? "leader" : "manager";
  if (node.state == NodeState::kDown) row.state = "down";
  if (node.state == NodeState::kReady)
    row.state = node.spec.availability == Availability::kActive ? "ready" : name_of(node.spec.availability);
  return row;
}

void add_node_rows(const Store& store, uint64_t leader_raft_id, StatusReport& status) {
  std::vector<const Node*> nodes;
  nodes.reserve(store.nodes.size());
  for (const auto& [id, node] : store.nodes) nodes.push_back(&node);
  const auto order = [](const Node* node) {
    return std::tuple(node->state == NodeState::kReady, node->raft_id == 0,
                      std::string_view(node->description.hostname), std::string_view(node->meta.id));
  };
  const size_t count = std::min(nodes.size(), kMaxStatusNodes);
  std::ranges::partial_sort(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(count), {}, order);
  for (size_t i = 0; i < count; ++i) status.nodes.push_back(node_status_row(*nodes[i], leader_raft_id));
  status.omitted_nodes = nodes.size() - count;
}

void doubt_silent_nodes(const std::set<std::string>& responding_node_ids, StatusReport& status) {
  for (NodeStatus& node : status.nodes)
    if (node.state != "down" && !responding_node_ids.contains(node.id)) node.state = "unknown";
  std::ranges::stable_partition(status.nodes, [](const NodeStatus& node) { return needs_attention(node); });
}

// ---- Sites

namespace {

// Finds the verdict that decides a route's requests.
class RouteVerdicts {
 public:
  RouteVerdicts(const StatusReport& status, const ContainersByRouteSource& containers)
      : containers_(containers) {
    for (const WorkloadVerdict& workload : status.workloads) by_id_[workload.id] = &workload;
    // The list omits a workload that needs attention only if it has no others.
    if (status.omitted_workloads > 0 && !status.workloads.empty() &&
        !needs_attention(status.workloads.back().state))
      unlisted_.state = WorkloadState::kWorking;
    else
      unlisted_.message = "its workload has not been checked";
  }

  const WorkloadVerdict& of(const RouteReport& route) const {
    if (!route.service_id.empty()) return find(route.service_id);
    const auto replicas = containers_.find(route.service);
    if (replicas == containers_.end() || replicas->second.empty()) return unlisted_;
    // The proxy avoids a replica that does not run, but not one whose port is closed.
    const auto order = [this](const std::string& id) {
      const WorkloadVerdict& verdict = find(id);
      return std::tuple(verdict.reason != WorkloadReason::kPortClosed,
                        verdict.state != WorkloadState::kWorking, verdict.state == WorkloadState::kStopped);
    };
    return find(*std::ranges::min_element(replicas->second, {}, order));
  }

 private:
  const WorkloadVerdict& find(const std::string& id) const {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? unlisted_ : *found->second;
  }

  const ContainersByRouteSource& containers_;
  std::map<std::string_view, const WorkloadVerdict*> by_id_;
  WorkloadVerdict unlisted_;
};

struct SiteVerdict {
  WorkloadState state;
  std::string message;
};

}  // namespace

// The proxy avoids the tasks that do not run, but neither a paused one nor one whose port is closed.
static bool serves_route(const WorkloadVerdict& workload, const RouteReport& route) {
  if (workload.reason == WorkloadReason::kPaused) return false;
  if (route.avoids_closed_port || workload.state == WorkloadState::kWorking) return true;
  return workload.working > 0 && workload.state != WorkloadState::kUnknown &&
         workload.reason != WorkloadReason::kPortClosed;
}

static SiteVerdict judge_site(const RouteReport& route, const IngressReport& ingress,
                              const WorkloadVerdict& workload, WallTime now) {
  using enum WorkloadState;
  if (!route.service_id.empty() && !ingress.knows_proxies)
    return {kUnknown, "the state of the proxies is unknown"};
  if (route.is_stopped) return {kStopped, route.error};
  if (!route.error.empty()) {
    if (route.tasks > 0 || workload.state == kUnknown) return {kFailing, route.error};
    return {workload.state == kStarting ? kStarting : kFailing,
            route.error + (workload.message.empty() ? "" : ": " + workload.message)};
  }
  if (route.is_blocking) return {kStopped, kBlockingRouteMessage};
  if (route.serving_nodes < route.expected_nodes && !ingress.proxy_errors.empty())
    return {kFailing, fmt::format("{} of {} nodes serve it", route.serving_nodes, route.expected_nodes)};
  if (route.serving_nodes == 0) return {kStarting, "no node serves it yet"};

  const std::string certificate_error =
      route.certificate_error.empty() ? "" : "certificate: " + route.certificate_error;
  if (!certificate_error.empty() && !has_valid_certificate(route, now))
    return {route.awaits_certificate ? kStarting : kFailing, certificate_error};
  if (route.certificate == "pending") return {kStarting, "it has no certificate yet"};

  // A route without tasks and without an error only redirects.
  const bool is_served = route.tasks == 0 || serves_route(workload, route);
  if (!is_served) return {workload.state, workload.message};
  return {kWorking, certificate_error};
}

void add_closed_remote_routes(std::span<const NodeContainer> containers, IngressReport& ingress) {
  std::set<std::pair<std::string, std::string>> listed;  // sites and their nodes
  for (const RouteReport& route : ingress.remote_routes) listed.emplace(describe_site(route), route.node);
  for (const NodeContainer& container : containers) {
    const std::optional<PortFault> fault = find_port_fault(container.facts);
    if (container.is_node_down || !fault || !fault->is_overdue) continue;
    for (const auto& [site, port] : container.facts.unserved_sites)
      if (std::ranges::count(fault->closed, port) > 0 && listed.emplace(site, container.node).second)
        ingress.remote_routes.push_back({.label = site,
                                         .service = route_source_name(container.facts),
                                         .error = describe_port_fault(*fault, "container"),
                                         .node = container.node});
  }
}

void add_site_rows(const IngressReport& ingress, const ContainersByRouteSource& containers, WallTime now,
                   StatusReport& status) {
  const RouteVerdicts verdicts(status, containers);
  const auto add_site = [&](const RouteReport& route, const WorkloadVerdict& workload) {
    SiteVerdict verdict = judge_site(route, ingress, workload, now);
    status.sites.push_back({describe_site(route), route.service, verdict.state, std::move(verdict.message)});
  };
  for (const RouteReport& route : ingress.routes) add_site(route, verdicts.of(route));
  for (const RouteReport& route : ingress.remote_routes) add_site(route, WorkloadVerdict{});
  std::ranges::stable_sort(status.sites, {}, [](const SiteStatus& site) {
    return std::tuple(site.state != WorkloadState::kFailing, !needs_attention(site.state));
  });
  status.omitted_sites = status.sites.size() - std::min(status.sites.size(), kMaxStatusSites);
  status.sites.resize(status.sites.size() - status.omitted_sites);
}

// ---- Data protection

static std::string describe_last_backup(const BackupAttempt& last, WallTime now) {
  if (last.finished == WallTime{}) return "the first backup has not finished";
  std::string text = fmt::format("{}, {} ago", last.result(),
                                 lower(human_duration(std::max(now - last.finished, Duration{}))));
  if (!last.uncovered.empty())
    text += "; not covered: " + last.uncovered.front() + (last.uncovered.size() > 1 ? ", and more" : "");
  return text;
}

ProtectionStatus backup_protection(const Result<BackupStatus>& backups, const DoctorReport& report,
                                   WallTime now) {
  using enum WorkloadState;
  const std::string name = "Backups";
  if (!backups) return {name, kUnknown, backups.error().message};
  if (backups->target.empty()) return {name, kStopped, "not set up; see `panal backup target --help`"};
  if (!backups->restore.has_ended()) return {name, kWaiting, "a restore has not finished"};
  if (backups->restore.is_rehearsal) return {name, kStopped, "this is the rehearsal of a restore"};
  const BackupAttempt& last = backups->state.last;
  const std::string result = describe_last_backup(last, now);
  if (backups->is_paused) return {name, kStopped, "paused; " + result};
  if (last.finished == WallTime{}) return {name, kStarting, result};
  if (!last.is_complete()) return {name, kFailing, result};
  if (!backups->state.check_error.empty()) return {name, kFailing, "the check has failed; " + result};
  if (!backups->state.vanished.empty()) return {name, kFailing, "data has vanished; " + result};
  if (!last.inconsistent.empty()) return {name, kFailing, "a copy may be inconsistent; " + result};
  const bool is_overdue = std::ranges::any_of(
      report.problems, [](const Problem& problem) { return problem.kind == ProblemKind::kBackupOverdue; });
  if (is_overdue) return {name, kFailing, "overdue; " + result};
  return {name, kWorking, result};
}

ProtectionStatus alert_protection(const Result<AlertStatus>& alerts) {
  using enum WorkloadState;
  const std::string name = "Alerts";
  if (!alerts) return {name, kUnknown, alerts.error().message};
  const size_t count = alerts->channels.size();
  const std::string channels = fmt::format("{} {}", count, count == 1 ? "channel" : "channels");
  const auto failing = std::ranges::count_if(
      alerts->channels, [](const AlertChannelStatus& channel) { return !channel.error.empty(); });
  if (failing > 0) return {name, kFailing, fmt::format("alerts do not reach {} of {}", failing, channels)};
  if (!alerts->heartbeat_error.empty()) return {name, kFailing, "the heartbeat does not arrive"};
  if (count == 0) return {name, kStopped, "no channel; see `panal alerts add --help`"};
  return {name, kWorking, channels};
}

ProtectionStatus volume_protection(std::span<const VolumeSummary> volumes) {
  std::map<VolumeState, size_t> counts;
  size_t single_copies = 0;
  for (const VolumeSummary& volume : volumes) {
    ++counts[volume.state];
    if (volume.state == VolumeState::kHealthy && volume.replicas.empty()) ++single_copies;
  }
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [state, count] : counts) parts.push_back(fmt::format("{} {}", count, name_of(state)));

  ProtectionStatus row{"Cluster volumes", WorkloadState::kWorking, join(parts, ", ")};
  if (single_copies > 0) row.message += fmt::format("; {} without a replica", single_copies);
  if (counts.contains(VolumeState::kMoving)) row.state = WorkloadState::kWaiting;
  if (counts.contains(VolumeState::kUnknown)) row.state = WorkloadState::kUnknown;
  if (counts.contains(VolumeState::kDegraded) || counts.contains(VolumeState::kUnavailable))
    row.state = WorkloadState::kFailing;
  return row;
}

}  // namespace panal
