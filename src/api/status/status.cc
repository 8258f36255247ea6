// Handles GET /panal/status. It gathers the facts, and doctor/status_rows.h judges them.
#include "alerts/alerts.h"
#include "api/status/workloads.h"
#include "api/ui/node_query.h"
#include "doctor/address_checks.h"
#include "doctor/status_rows.h"
#include "git/report.h"
#include "monitor/host_monitor.h"
#include "monitor/problem_monitor.h"
#include "node/swarm_node.h"
#include "recovery/backups.h"
#include "recovery/backups/setup.h"

namespace panal {
namespace {

// A report takes time in proportion to the swarm, and any number of clients may poll it. A small one is not
// cached, so that a change shows in the very next request.
constexpr Duration kStatusCacheTimePerObject = 100us;
constexpr size_t kMinObjectsToCacheStatus = 1000;

// All nodes are asked at once, so that those that do not respond cost only one timeout.
Task<HostMonitor::Samples> request_host_samples(ApiDeps& deps, std::vector<std::string> node_ids) {
  std::map<std::string, NodeQuery> queries;
  for (const std::string& id : node_ids) queries[id].host = true;
  const auto responses =
      co_await query_nodes(deps, std::move(queries), {.concurrency = kMaxStatusNodes, .timeout = 2s});
  HostMonitor::Samples samples;
  for (const auto& [id, response] : responses) samples[id] = response.host;
  co_return samples;
}

struct StatusRouteState {
  explicit StatusRouteState(ApiDeps& deps)
      : hosts(deps.loop, std::bind_front(request_host_samples, std::ref(deps))) {}
  HostMonitor hosts;
  std::string cached_response;
  MonoTime cache_expires_at;
};

// Returns 0 on a node that is no manager, or knows no leader.
uint64_t known_leader_raft_id(const SwarmNode& swarm) {
  const ManagerPtr manager = swarm.manager();
  return manager ? manager->replica().leader_id() : 0;
}

// Fails if this node cannot know the current state of backups and alerts.
Result<> check_knows_protection(const SwarmNode& swarm) {
  if (!swarm.is_member() || known_leader_raft_id(swarm) != 0) return {};
  if (swarm.is_locked()) return fail(Code::kUnavailable, "this manager is locked");
  return fail(Code::kUnavailable, swarm.manager() ? "the swarm has no leader" : "only managers know this");
}

NodeStatus own_node_status(const ApiDeps& deps) {
  const SwarmNode& swarm = deps.swarm;
  NodeStatus node{swarm.node_id(), deps.system_info.node_name, "standalone", "ready", std::nullopt};
  if (!swarm.is_member()) return node;
  node.role = swarm.is_locked() || swarm.manager() ? "manager" : "worker";
  if (!swarm.is_connected()) node.state = "unknown";
  return node;
}

Task<void> collect_status_nodes(ApiDeps& deps, HostMonitor& hosts, StatusReport& status) {
  if (const ManagerPtr manager = deps.swarm.manager())
    add_node_rows(manager->store(), manager->replica().leader_id(), status);
  // A manager that restarts without a quorum may have no nodes in its store yet.
  if (status.nodes.empty()) {
    status.nodes.push_back(own_node_status(deps));
    status.is_this_node_only = deps.swarm.is_member();
  }
  const std::set<std::string> responding = co_await hosts.add_usage(status.nodes);
  if (deps.swarm.manager()) doubt_silent_nodes(responding, status);
}

Task<void> collect_status_alerts(ApiDeps& deps, ProtectionStatus& row) {
  // Alerts::status() would wait for a leader.
  if (const auto known = check_knows_protection(deps.swarm); !known)
    row = alert_protection(fail(known.error()));
  else
    row = alert_protection(co_await deps.alerts->status());
}

ProtectionStatus collect_status_backups(const ApiDeps& deps, const DoctorReport& report) {
  const WallTime now = deps.loop.wall_now();
  if (const auto known = check_knows_protection(deps.swarm); !known)
    return backup_protection(fail(known.error()), report, now);
  return backup_protection(read_backup_status(deps.backups->context()), report, now);
}

enum class StatusProbes { kRecent, kNew };

Task<DoctorReport> collect_status_problems(ApiDeps& deps, StatusProbes probes) {
  if (probes == StatusProbes::kRecent) {
    deps.problems->probe_if_due();
    co_return co_await deps.problems->list();
  }
  DoctorReport report = co_await deps.problems->diagnose();
  // On a follower, the sites and the volumes would otherwise be older than the problems.
  if (known_leader_raft_id(deps.swarm) != 0) co_await deps.problems->refresh_reports();
  co_return report;
}

Task<StatusReport> collect_status_report(ApiDeps& deps, HostMonitor& hosts, StatusProbes probes) {
  StatusReport status;
  // The nodes come after the probes, whose work would count as the load of their hosts.
  status.report = co_await collect_status_problems(deps, probes);
  const ProblemMonitor::Reports reports = co_await collect_workloads_and_sites(deps, status);

  status.git_projects = git::read_status(*deps.git, status.report).value_or(GitStatus{}).projects;
  for (GitProjectStatus& project : status.git_projects) {
    project.deployments.clear();
    project.output.clear();
  }

  // Both may have to wait for another node.
  ProtectionStatus alerts;
  Scope waits;
  waits.spawn(collect_status_nodes(deps, hosts, status));
  waits.spawn(collect_status_alerts(deps, alerts));
  co_await waits.join();

  status.protection.push_back(collect_status_backups(deps, status.report));
  if (!reports.volumes.empty()) status.protection.push_back(volume_protection(reports.volumes));
  if (const ManagerPtr manager = deps.swarm.manager())
    if (const auto floating = judge_floating_address(manager->store(), reports.findings);
        !floating.address.empty())
      status.protection.push_back({"Floating address", floating.state, floating.message});
  status.protection.push_back(std::move(alerts));
  co_return status;
}

MonoTime status_cache_expiry(const ApiDeps& deps) {
  const ManagerPtr manager = deps.swarm.manager();
  const size_t objects = manager ? manager->store().nodes.size() + manager->store().tasks.size() : 0;
  if (objects < kMinObjectsToCacheStatus) return {};
  return deps.loop.now() + kStatusCacheTimePerObject * static_cast<int64_t>(objects);
}

Task<Result<>> handle_status_report(StatusRouteState& state, ApiDeps& deps, Call& call) {
  const StatusProbes probes = call.request().flag("probe") ? StatusProbes::kNew : StatusProbes::kRecent;
  if (probes == StatusProbes::kNew || deps.loop.now() >= state.cache_expires_at) {
    const StatusReport status = co_await collect_status_report(deps, state.hosts, probes);
    state.cached_response = encode_json(status);
    state.cache_expires_at = status_cache_expiry(deps);
  }
  co_return co_await call.reply(200, state.cached_response);
}

}  // namespace

void add_status_routes(Api& api) {
  api.route("GET", "/panal/status", Access::kOverview,
            [state = std::make_shared<StatusRouteState>(api.deps())](ApiDeps& deps, Call& call) {
              return handle_status_report(*state, deps, call);
            });
}

}  // namespace panal
