// The ProblemMonitor computes the one list of problems that `doctor`, `info`, `top`, `ingress ls`, the
// metrics and the web UI show. It lives as long as the daemon.
//
// The list has three sources, which differ in cost:
// - The store and this node's own state are read whenever the list is computed.
// - Only the leader has the nodes' reports on paths, volumes, proxies, images and workloads. The other
//   managers fetch them in the background, so that no reader has to wait for the leader.
// - Probes make every node check its host and its ports. They run for `panal doctor`, and otherwise only
//   while something watches the list.
#pragma once
#include "doctor/problem_evaluator.h"
#include "doctor/problem_list.h"
#include "monitor/node_inspector.h"

namespace panal {

class ProblemMonitor {
 public:
  // Returns the paths, the volumes and the ingress.
  using CollectReports = std::function<Task<LeaderReports>()>;

  // Must be created before the swarm resumes.
  ProblemMonitor(const MonitorDeps& deps, NodeInspector& inspector, Crypto& crypto,
                 CollectReports collect_reports);

  // Returns the list from new probes and reports. It takes seconds if a node or the leader does not respond.
  Task<DoctorReport> diagnose();
  // Returns the list with the results of recent probes, if there are any. It waits for no other node.
  Task<DoctorReport> list();
  // Returns the Warnings of GET /info, which come from the list without any probes. It waits for no other
  // node.
  Task<std::vector<std::string>> warnings();

  // Returns the verdicts on all services, jobs and containers that this node knows. A follower asks the
  // leader.
  Task<WorkloadList> workloads();
  // Counts them without a limit. It waits for no other node.
  Task<WorkloadCounts> workload_counts();

  // Starts probes in the background if they are due. A watcher calls this before each list().
  void probe_if_due();
  // Makes a manager fetch the leader's reports now, instead of within the next few seconds.
  Task<void> refresh_reports();
  void stop() { stop_.cancel(); }

  // Adds the problems of backups and alerts to each list.
  std::vector<std::function<void(DoctorReport&)>> more_checks;
  // Adds what the history knows to the result of diagnose().
  std::function<Task<void>(DoctorReport&)> explain;

  using Reports = LeaderReports;
  // Returns the reports that list() uses. It waits for no other node.
  Task<Reports> known_reports();

 private:
  // The results of probes apply only while this stays the same.
  struct Membership {
    std::string node_id;
    bool is_manager = false, is_connected = false, is_locked = false, uses_tunnel = false;
    bool has_pending_join = false;
    bool operator==(const Membership&) const = default;
  };
  struct Probes : ProbeResults {
    Membership membership;
    MonoTime finished_at;
  };
  template <class T>
  struct Cached {
    T value;
    MonoTime expires_at;
  };

  bool is_follower() const;
  Membership membership() const;
  Duration scaled(Duration minimum, Duration per_node) const;
  MonoTime cache_expiry(const Reports& reports) const;

  Task<Reports> fetch_reports();
  void follow_leader();
  Task<void> poll_reports();

  Task<Probes> probe();
  Task<void> probe_in_background();
  void keep_probes(Probes probes);
  void drop_outdated_probes();

  DoctorReport evaluate(const Reports& reports, const Probes& probes,
                        std::optional<bool> has_leader = {}) const;

  const MonitorDeps& deps_;
  NodeInspector& inspector_;
  ProblemEvaluator evaluator_;
  const CollectReports collect_reports_;
  ProblemHistory history_;
  Reports leader_reports_;  // only on a follower
  std::optional<Probes> probes_;
  MonoTime next_probe_at_;
  Cached<DoctorReport> list_;
  Cached<std::vector<std::string>> warnings_;
  bool is_polling_ = false, is_probing_ = false;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
