// Decides, poll by poll, whether the wait for one service is over. It has no I/O.
#pragma once
#include "cli/service/stall_detector.h"

namespace panal::cli {

// A larger service has no row for each task.
inline constexpr size_t kMaxProgressRows = 20;

struct ServiceProgress {
  std::string headline = {};
  std::vector<client::TaskInfo> rows = {};  // the newest task of each slot
  std::string error = {};                   // of a task that should be running but is not
  std::set<std::string> running_ids = {};
  WallTime last_start = {};  // of a running task, on the leader's clock
  size_t running = 0;        // for a job, the completed tasks
  size_t desired = 0;
  bool is_job = false;
  std::optional<int64_t> exit_code = {};  // of a job's latest failed task
  bool has_no_tasks = false;              // A global service has no task on any node.

  // After a scale-down, the service is complete once the surplus tasks are no longer desired to run. They may
  // still be stopping.
  bool is_complete() const { return is_job ? running >= desired : running == desired; }
};

enum class WaitPhase {
  kIncomplete,
  kVerifying,
  kPortClosed,  // The daemon's grace period is running, or the state of the ports is unknown.
  // The following phases end the wait.
  kConverged,
  kJobComplete,
  kNoEligibleNode,  // for a global service, which then has nothing to wait for
  kRolledBack,      // without the user's request
  kFailed,
};

struct WaitStatus {
  WaitPhase phase = WaitPhase::kIncomplete;
  ServiceProgress progress = {};
  bool has_lost_task = false;  // All tasks were running at the previous poll.
  bool can_reopen = false;   // The service has converged, but a later poll may find that it no longer works.
  Duration remaining = {};   // of kVerifying
  std::string error = {};    // of kFailed
  std::string warning = {};  // Each one is returned once.

  bool is_over() const { return phase >= WaitPhase::kConverged; }
};

class ConvergenceTracker {
 public:
  explicit ConvergenceTracker(WaitPolicy policy) : policy_(policy), stall_detector_(policy.rules) {}

  WaitStatus observe(const ServiceSnapshot& snapshot, MonoTime now);

 private:
  bool is_between_runs(const ServiceSnapshot& snapshot, const ServiceProgress& progress);
  void evaluate(const ServiceSnapshot& snapshot, MonoTime now, WaitStatus& status);
  void verify(const ServiceSnapshot& snapshot, MonoTime now, WaitStatus& status);
  void await_verdict(const ServiceSnapshot& snapshot, MonoTime now, WaitStatus& status);
  void detect_final_state(const ServiceSnapshot& snapshot, WaitStatus& status);

  WaitPolicy policy_;
  StallDetector stall_detector_;
  std::optional<MonoTime> complete_since_;
  std::set<std::string> verified_ids_;  // the tasks that have been running since then
  int final_polls_ = 0;                 // consecutive polls in which the service could make no progress
  bool has_converged_ = false;          // at the previous poll
  bool has_finished_run_ = false;       // A verified task has exited with code 0 since the service converged.
  bool is_in_crash_loop_ = false;       // according to the daemon, when all tasks last ran
  std::optional<MonoTime> unknown_since_;  // Only an unknown state has delayed the wait since then.
  bool has_explained_unknown_ = false;
  bool has_explained_port_ = false;
  bool has_explained_crash_loop_ = false;
  std::string volume_warning_;  // the latest that was returned
  std::set<std::string> pending_reasons_;
};

bool reports_unknown_state(const std::optional<WorkloadVerdict>& verdict);

// Returns the daemon's message on a paused task or a port that may be closed, and otherwise an empty string.
std::string closed_port_message(const std::optional<WorkloadVerdict>& verdict);

}  // namespace panal::cli
