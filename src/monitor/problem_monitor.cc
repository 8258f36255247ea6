#include "monitor/problem_monitor.h"

#include "agent/fact_source.h"
#include "monitor/swarm_survey.h"
#include "node/swarm_node.h"

namespace panal {

// Both intervals grow with the swarm, so that the work per second stays bounded.
static constexpr Duration kReportInterval = 3s, kReportIntervalPerObject = 5ms;
static constexpr Duration kHostProbeInterval = 1min, kHostProbeIntervalPerNode = 100ms;
// Computing the list takes time in proportion to the nodes, tasks, volumes and routes, and any number of
// clients may ask.
static constexpr Duration kListCacheTimePerObject = 100us;
// A smaller swarm has no cache, so that a change shows in the very next request.
static constexpr size_t kMinObjectsToCacheList = 1000;

ProblemMonitor::ProblemMonitor(const MonitorDeps& deps, NodeInspector& inspector, Crypto& crypto,
                               CollectReports collect_reports)
    : deps_(deps),
      inspector_(inspector),
      evaluator_(deps.loop, deps.swarm, crypto, deps.node_name),
      collect_reports_(std::move(collect_reports)) {
  deps_.swarm.hooks().store_applied.subscribe_permanently([this](const Store&) { follow_leader(); });
}

bool ProblemMonitor::is_follower() const {
  const ManagerPtr manager = deps_.swarm.manager();
  return manager && !manager->is_leader();
}

ProblemMonitor::Membership ProblemMonitor::membership() const {
  const SwarmNode& swarm = deps_.swarm;
  return {.node_id = swarm.node_id(),
          .is_manager = swarm.manager() != nullptr,
          .is_connected = swarm.is_connected(),
          .is_locked = swarm.is_locked(),
          .uses_tunnel = swarm.transport_settings().uses_tunnel(),
          .has_pending_join = deps_.swarm.driver().pending_join().has_value()};
}

Duration ProblemMonitor::scaled(Duration minimum, Duration per_node) const {
  const ManagerPtr manager = deps_.swarm.manager();
  return std::max(minimum, per_node * static_cast<int64_t>(manager ? manager->store().nodes.size() : 0));
}

MonoTime ProblemMonitor::cache_expiry(const Reports& reports) const {
  const ManagerPtr manager = deps_.swarm.manager();
  const size_t objects =
      reports.size() + (manager ? manager->store().nodes.size() + manager->store().tasks.size() : 0);
  if (objects < kMinObjectsToCacheList) return {};
  return deps_.loop.now() + kListCacheTimePerObject * static_cast<int64_t>(objects);
}

// ---- The nodes' reports

// Only a follower sends requests for this. Any other node reads its own memory.
Task<ProblemMonitor::Reports> ProblemMonitor::fetch_reports() {
  Reports reports = co_await collect_reports_();
  co_await evaluator_.fetch_manager_reports(reports);
  co_return reports;
}

Task<ProblemMonitor::Reports> ProblemMonitor::known_reports() {
  if (!is_follower()) co_return co_await fetch_reports();
  follow_leader();
  co_return leader_reports_;
}

Task<void> ProblemMonitor::refresh_reports() {
  if (is_follower()) leader_reports_ = co_await fetch_reports();
}

void ProblemMonitor::follow_leader() {
  if (is_follower() && !std::exchange(is_polling_, true)) scope_.spawn(poll_reports());
}

Task<void> ProblemMonitor::poll_reports() {
  // The caller may be in the middle of applying a command.
  co_await deps_.loop.sleep(0s);
  while (is_follower() && !stop_.is_cancelled()) {
    co_await refresh_reports();
    const Duration for_reports = kReportIntervalPerObject * static_cast<int64_t>(leader_reports_.size());
    (void)co_await sleep_unless_cancelled(
        deps_.loop, std::max(for_reports, scaled(kReportInterval, kReportIntervalPerObject)), stop_);
  }
  leader_reports_ = {};
  is_polling_ = false;
}

// ---- Probes

Task<ProblemMonitor::Probes> ProblemMonitor::probe() {
  Probes probes;
  probes.membership = membership();
  if (const ManagerPtr manager = deps_.swarm.manager())
    probes.nodes = co_await survey_nodes(deps_, inspector_, manager->store());
  // A worker may not send diagnostic requests to other nodes. A manager that restarts without a quorum may
  // have no nodes in its store yet.
  if (!probes.nodes.contains(probes.membership.node_id)) {
    DoctorReport own = co_await inspector_.check_this_node();
    probes.own_problems = std::move(own.problems);
    probes.own_hints = std::move(own.hints);
  }
  probes.finished_at = deps_.loop.now();
  co_return probes;
}

void ProblemMonitor::probe_if_due() {
  drop_outdated_probes();
  if (deps_.loop.now() >= next_probe_at_ && !std::exchange(is_probing_, true))
    scope_.spawn(probe_in_background());
}

Task<void> ProblemMonitor::probe_in_background() {
  Probes probes = co_await probe();
  keep_probes(std::move(probes));
  is_probing_ = false;
}

void ProblemMonitor::keep_probes(Probes probes) {
  // The nodes' own reports on the data port are newer than these results will be.
  for (auto& [id, survey] : probes.nodes) {
    survey.probed_by.clear();
    survey.lost_datagrams.clear();
  }
  probes_ = std::move(probes);
  next_probe_at_ = deps_.loop.now() + scaled(kHostProbeInterval, kHostProbeIntervalPerNode);
  list_.expires_at = {};
}

void ProblemMonitor::drop_outdated_probes() {
  if (!probes_) return;
  // A watcher that asks less often than the probes are due still gets the results that it has started.
  const Duration max_age = 5 * scaled(kHostProbeInterval, kHostProbeIntervalPerNode);
  if (probes_->membership != membership() || deps_.loop.now() - probes_->finished_at > max_age) {
    probes_.reset();
    next_probe_at_ = {};
  } else if (const ManagerPtr manager = deps_.swarm.manager()) {
    std::erase_if(probes_->nodes, [&](const auto& entry) {
      const Node* node = manager->store().node(entry.first);
      return !node || node->state != entry.second.node_state;
    });
  }
}

// ---- The list

DoctorReport ProblemMonitor::evaluate(const Reports& reports, const Probes& probes,
                                      std::optional<bool> has_leader) const {
  DoctorReport report = evaluator_.evaluate(reports, probes, has_leader);
  for (const auto& check : more_checks) check(report);
  return report;
}

Task<DoctorReport> ProblemMonitor::diagnose() {
  bool has_leader = true;
  if (const ManagerPtr manager = deps_.swarm.manager())
    has_leader = (co_await manager->catch_up()).has_value();
  if (FactSource* facts = deps_.swarm.facts()) co_await facts->refresh();
  Probes probes = co_await probe();
  const Reports reports = co_await fetch_reports();
  DoctorReport report = evaluate(reports, probes, has_leader);
  history_.record(report, deps_.loop.wall_now());
  keep_probes(std::move(probes));
  if (explain) co_await explain(report);
  co_return report;
}

Task<DoctorReport> ProblemMonitor::list() {
  if (deps_.swarm.is_member() && deps_.loop.now() < list_.expires_at) co_return list_.value;
  const Reports reports = co_await known_reports();
  drop_outdated_probes();
  DoctorReport report = evaluate(reports, probes_.value_or(Probes{}));
  history_.record(report, deps_.loop.wall_now());
  if (!probes_)
    report.notes.emplace_back("The hosts and ports have not been checked recently. Run `panal doctor`.");
  list_ = {report, cache_expiry(reports)};
  co_return report;
}

Task<std::vector<std::string>> ProblemMonitor::warnings() {
  if (deps_.loop.now() < warnings_.expires_at) co_return warnings_.value;
  const Reports reports = co_await known_reports();
  warnings_ = {problem_warnings(evaluate(reports, Probes{})), cache_expiry(reports)};
  co_return warnings_.value;
}

// ---- Workloads

Task<WorkloadList> ProblemMonitor::workloads() {
  WorkloadFindings findings = co_await evaluator_.fetch_findings({.lists_all_containers = true});
  if (const NodeFacts* facts = evaluator_.own_facts())
    findings.omitted_containers += facts->omitted_containers;
  const ManagerPtr manager = deps_.swarm.manager();
  co_return list_workloads(manager ? &manager->store() : nullptr,
                           evaluator_.with_own_containers(std::move(findings)), deps_.loop.wall_now());
}

Task<WorkloadCounts> ProblemMonitor::workload_counts() {
  WorkloadFindings findings;
  if (is_follower())
    findings = leader_reports_.findings;
  else
    findings = co_await evaluator_.fetch_findings({});
  const ManagerPtr manager = deps_.swarm.manager();
  co_return count_workloads(manager ? &manager->store() : nullptr,
                            evaluator_.with_own_containers(std::move(findings)), deps_.loop.wall_now());
}

}  // namespace panal
