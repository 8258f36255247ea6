#include "cli/service/progress.h"

#include <fmt/core.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <map>

#include "cli/command/session.h"
#include "cli/format/values.h"
#include "cli/service/outcome.h"
#include "cli/service/stall_detector.h"
#include "cli/terminal/signals.h"

namespace panal::cli {

namespace {

using client::ServiceInfo;
using client::TaskInfo;

constexpr size_t kMaxRows = 20;
constexpr size_t kBarWidth = 50;
constexpr int kPollIntervalMs = 200;
// A final outcome counts once this many consecutive polls have seen one.
constexpr int kFinalPolls = 5;

// The progress of a service, computed from one poll of the service, its tasks and the nodes.
struct ServiceProgress {
  std::string headline;
  std::vector<std::string> rows;
  std::string error;   // of a task that should be running but is not
  size_t running = 0;  // for a job, the completed tasks
  size_t desired = 0;
  bool is_job = false;
  bool has_no_tasks = false;  // A global service has no task on any node.

  // After a scale-down, the service is complete once the surplus tasks are no longer desired to run. They may
  // still be stopping.
  bool is_complete() const { return is_job ? running >= desired : running == desired; }
};

// Returns the task's error if it has one. Otherwise, it returns the state and a bar that grows with each
// state up to running.
std::string format_task_progress(const TaskInfo& task) {
  if (!task.error.empty()) return ellipsize(escape_control_characters(task.error), 75);
  const size_t filled = std::min(kBarWidth, static_cast<size_t>(task.state) * kBarWidth /
                                                static_cast<size_t>(TaskInfo::State::kRunning));
  return fmt::format("{:<9} [{}>{}]", client::task_state_name(task.state), std::string(filled, '='),
                     std::string(kBarWidth - filled, ' '));
}

// Returns the newest task of each slot, or of each node for a global service.
std::vector<const TaskInfo*> newest_task_per_slot(const std::vector<TaskInfo>& tasks) {
  std::map<std::pair<int64_t, std::string>, const TaskInfo*> by_slot;
  for (const TaskInfo& task : tasks) {
    // The tasks of a global service all have slot 0.
    const TaskInfo*& newest = by_slot[{task.slot, task.slot == 0 ? task.node_id : ""}];
    if (!newest || task.created > newest->created) newest = &task;
  }
  std::vector<const TaskInfo*> out;
  out.reserve(by_slot.size());
  for (const auto& [slot, task] : by_slot) out.push_back(task);
  return out;
}

// Returns the error of the most recent failed task, such as " (task: non-zero exit (1))".
std::string describe_last_failure(const std::vector<TaskInfo>& tasks) {
  const TaskInfo* last = nullptr;
  for (const TaskInfo& task : tasks)
    if (task.has_failed() && (!last || task.created > last->created)) last = &task;
  return last && !last->error.empty() ? " (" + escape_control_characters(last->error) + ")" : "";
}

ServiceProgress measure_job_progress(const ServiceInfo& service, const std::vector<TaskInfo>& tasks,
                                     const std::vector<client::NodeInfo>& nodes) {
  const auto is_completed = [&](const TaskInfo& task) {
    return task.job_iteration == service.job_iteration && task.state == TaskInfo::State::kComplete;
  };
  ServiceProgress out{.is_job = true};
  out.running = static_cast<size_t>(std::ranges::count_if(tasks, is_completed));
  out.desired =
      static_cast<size_t>(service.is_global() ? std::ranges::count_if(nodes, &client::NodeInfo::accepts_tasks)
                                              : service.slot_count());
  out.headline = fmt::format("job progress: {} out of {} complete", out.running, out.desired);
  return out;
}

ServiceProgress measure_service_progress(const ServiceInfo& service, const std::vector<TaskInfo>& tasks) {
  using State = TaskInfo::State;
  const std::vector<const TaskInfo*> newest = newest_task_per_slot(tasks);
  if (service.is_global() && newest.empty())  // The orchestrator has not created tasks yet.
    return {.headline = "overall progress: waiting for new tasks", .desired = 1, .has_no_tasks = true};

  // For a global service, the orchestrator determines the desired count by the tasks that it creates.
  const auto should_run = [](const TaskInfo* task) { return task->desired_state == State::kRunning; };
  ServiceProgress out;
  out.desired = static_cast<size_t>(service.is_global() ? std::ranges::count_if(newest, should_run)
                                                        : service.slot_count());
  const auto add_row = [&out](const std::string& text) {
    if (out.desired <= kMaxRows && out.rows.size() < kMaxRows)
      out.rows.push_back(fmt::format("{}/{}: {}", out.rows.size() + 1, out.desired, text));
  };
  for (const TaskInfo* task : newest) {
    // A replacement has the desired state "ready" until it may start. It gets a row but does not count yet.
    if (!should_run(task) && task->desired_state != State::kReady) continue;
    const bool is_running = task->state == State::kRunning;
    if (is_running && should_run(task)) ++out.running;
    if (!is_running && !task->error.empty()) out.error = task->error;
    add_row(format_task_progress(*task));
  }
  // A slot without a task gets an empty row.
  for (size_t row = out.rows.size(); row < std::min(out.desired, kMaxRows); ++row) add_row("");
  out.headline = fmt::format("overall progress: {} out of {} tasks", out.running, out.desired);
  return out;
}

// Redraws a block of lines on a terminal. Otherwise, it prints the first and the last line whenever they
// change.
class ProgressPrinter {
 public:
  explicit ProgressPrinter(bool quiet) : quiet_(quiet), is_terminal_(::isatty(2)) {}

  void show(const std::vector<std::string>& lines) {
    if (quiet_ || lines == last_lines_) return;
    if (is_terminal_) {
      // The escape sequences move the cursor up (A) and erase a line (2K).
      if (!last_lines_.empty()) std::fprintf(stderr, "\x1b[%zuA", last_lines_.size());
      for (const auto& line : lines) std::fprintf(stderr, "\x1b[2K%s\n", line.c_str());
      for (size_t i = lines.size(); i < last_lines_.size(); ++i) std::fputs("\x1b[2K\n", stderr);
      if (lines.size() < last_lines_.size())
        std::fprintf(stderr, "\x1b[%zuA", last_lines_.size() - lines.size());
    } else if (last_lines_.empty() || lines.front() != last_lines_.front() ||
               lines.back() != last_lines_.back()) {
      if (last_lines_.empty() || lines.front() != last_lines_.front())
        std::fprintf(stderr, "%s\n", lines.front().c_str());
      if (lines.size() > 1 && (last_lines_.empty() || lines.back() != last_lines_.back()))
        std::fprintf(stderr, "%s\n", lines.back().c_str());
    }
    last_lines_ = lines;
  }

 private:
  bool quiet_, is_terminal_;
  std::vector<std::string> last_lines_;
};

// Polls a service and prints its progress until it converges or fails, or the user interrupts the wait.
class ServiceWaiter {
 public:
  ServiceWaiter(const client::Client& client, const std::string& id, const ServiceWaitOptions& options)
      : client_(client),
        id_(id),
        options_(options),
        printer_(options.quiet),
        signals_(SignalPipe::Set::kInterrupts) {}

  Result<int> run() {
    for (;;) {
      TRY(const ExitCode exit_code, poll_service());
      if (exit_code) return *exit_code;
      pollfd interrupt{signals_.fd(), POLLIN, 0};
      if (::poll(&interrupt, 1, kPollIntervalMs) <= 0) continue;
      if (const int signal_number = signals_.next()) return handle_interrupt(signal_number);
    }
  }

 private:
  using ExitCode = std::optional<int>;  // nullopt continues the wait.
  using UpdateState = ServiceInfo::UpdateState;

  // Reads the service once, prints its progress, and returns an exit code if the wait is over.
  Result<ExitCode> poll_service() {
    TRY(const ServiceInfo service, client_.services().inspect(id_));
    TRY(const std::vector<TaskInfo> tasks, client_.tasks().list_up_to_date(id_));
    TRY(const std::vector<client::NodeInfo> nodes, client_.nodes().list());
    const ServiceProgress progress = service.is_job() ? measure_job_progress(service, tasks, nodes)
                                                      : measure_service_progress(service, tasks);
    last_failure_ = describe_last_failure(tasks);
    // A strict wait gives up on tasks that make no progress. The reason is empty while it should continue.
    const std::string stall_reason =
        options_.strict ? stall_detector_.observe(service, tasks, progress.is_complete(), wall_time_now())
                        : "";
    TRY(const ExitCode exit_code, evaluate(service, progress, stall_reason));
    if (exit_code) return exit_code;

    // The wait also ends if the service cannot progress, such as when its tasks will not restart.
    const auto outcome = stable_outcome(service, tasks);
    if (!outcome) return ExitCode();
    if (!*outcome) return fail(wrap("service " + id_ + " is not running", outcome->error()));
    printer_.show({progress.headline, "verify: Service " + id_ + " converged"});
    return ExitCode(0);
  }

  // Returns the result of final_outcome() once kFinalPolls consecutive polls have seen one, and nullopt until
  // then. The delay gives the orchestrator time to react to a change.
  std::optional<Result<>> stable_outcome(const ServiceInfo& service, const std::vector<TaskInfo>& tasks) {
    const auto outcome = final_outcome(service, tasks);
    final_polls_ = outcome ? final_polls_ + 1 : 0;
    return final_polls_ >= kFinalPolls ? outcome : std::nullopt;
  }

  // Prints a notice that the operation continues, and returns the exit code. With --wait, 0 would mean that
  // the service has converged, so the signal terminates the process instead.
  int handle_interrupt(int signal_number) const {
    print_error("Operation continuing in background.\nUse `panal service ps " + id_ + "` to check progress.");
    if (!options_.strict) return 0;
    (void)std::fflush(stdout);
    (void)std::signal(signal_number, SIG_DFL);
    (void)std::raise(signal_number);
    return 128 + signal_number;  // PID 1 of a container survives the signal.
  }

  // A terminal shows a row per task. Without one, the headline carries the error of a task.
  static std::vector<std::string> progress_lines(const ServiceProgress& progress) {
    std::vector<std::string> lines = {progress.headline};
    if (::isatty(2))
      lines.insert(lines.end(), progress.rows.begin(), progress.rows.end());
    else if (!progress.error.empty())
      lines[0] += " (" + escape_control_characters(progress.error) + ")";
    return lines;
  }

  // Prints the progress and decides whether the wait is over.
  Result<ExitCode> evaluate(const ServiceInfo& service, const ServiceProgress& progress,
                            const std::string& stall_reason) {
    const UpdateState state = service.update_state;
    std::vector<std::string> lines = progress_lines(progress);
    if (state == UpdateState::kPaused || state == UpdateState::kRollbackPaused) {
      printer_.show(lines);
      const char* operation = state == UpdateState::kPaused ? "update" : "rollback";
      return fail(Code::kInternal, fmt::format("service {} paused: {}", operation, service.update_message));
    }
    if (state == UpdateState::kRollbackStarted || state == UpdateState::kRollbackCompleted)
      lines.push_back("rollback: " + escape_control_characters(service.update_message));
    std::string extra_status;
    if (options_.extra_condition) {
      TRY(extra_status, options_.extra_condition(service));
    }
    if (!extra_status.empty()) lines.push_back(extra_status);

    const bool is_update_finished = state == UpdateState::kNone || state == UpdateState::kCompleted ||
                                    state == UpdateState::kRollbackCompleted;
    if (!progress.is_complete() || !is_update_finished || !extra_status.empty())
      return report_incomplete(progress, stall_reason, std::move(lines));
    if (!progress.is_job) return verify_stable(service, std::move(lines));
    lines.emplace_back("job complete");
    printer_.show(lines);
    return ExitCode(0);
  }

  // Prints the progress of a service that has not converged, and continues the wait unless there is a
  // `stall_reason`. A stalled service is an error, except that a global service without an eligible node has
  // converged.
  Result<ExitCode> report_incomplete(const ServiceProgress& progress, const std::string& stall_reason,
                                     std::vector<std::string> lines) {
    // All tasks were running at the previous poll, so one has failed during the monitor period.
    if (complete_since_) lines.emplace_back("verify: Detected task failure");
    complete_since_.reset();
    if (!stall_reason.empty() && progress.has_no_tasks)
      lines = {"overall progress: the service has no tasks, because no node is eligible"};
    printer_.show(lines);
    if (stall_reason.empty()) return ExitCode();
    if (progress.has_no_tasks) return ExitCode(0);
    return fail(Code::kInternal, "service " + id_ + " is not running: " + stall_reason);
  }

  // All tasks are running. The service has converged once they have kept running for its monitor period.
  Result<ExitCode> verify_stable(const ServiceInfo& service, std::vector<std::string> lines) {
    if (!complete_since_) complete_since_ = wall_time_now();
    const Duration remaining = service.update_monitor() - (wall_time_now() - *complete_since_);
    if (remaining > Duration::zero()) {
      const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(remaining).count() + 1;
      lines.push_back(fmt::format("verify: Waiting {} seconds to verify that tasks are stable...", seconds));
      printer_.show(lines);
      return ExitCode();
    }
    lines.push_back("verify: Service " + id_ + " converged");
    printer_.show(lines);
    // A service that converged only through an automatic rollback did not get the requested update.
    if (service.update_state != UpdateState::kRollbackCompleted || options_.expects_rollback)
      return ExitCode(0);
    print_error("service rolled back: " + service.update_message + last_failure_);
    // --wait sets `strict`. Its exit code 2 lets a script distinguish a rollback from other failures.
    return ExitCode(options_.strict ? 2 : 1);
  }

  const client::Client& client_;
  const std::string& id_;
  const ServiceWaitOptions& options_;
  ProgressPrinter printer_;
  SignalPipe signals_;
  StallDetector stall_detector_;
  int final_polls_ = 0;
  std::string last_failure_;
  std::optional<WallTime> complete_since_;
};

}  // namespace

Result<int> wait_for_service(const client::Client& client, const std::string& id,
                             const ServiceWaitOptions& options) {
  return ServiceWaiter(client, id, options).run();
}

}  // namespace panal::cli
