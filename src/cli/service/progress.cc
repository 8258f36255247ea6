#include "cli/service/progress.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>

#include "cli/command/session.h"
#include "cli/format/values.h"
#include "cli/service/outcome.h"
#include "cli/service/stall_detector.h"
#include "cli/terminal/signals.h"

namespace panal::cli {

namespace {

constexpr std::array<std::string_view, 9> kTaskStates = {
    "new", "allocated", "pending", "assigned", "accepted", "preparing", "ready", "starting", "running"};
constexpr size_t kMaxRows = 20;
constexpr int kFinalPolls = 5;
constexpr int64_t kDefaultMonitorNs = 5'000'000'000;  // for a service without a monitor period

// The progress of a service, computed from one poll of the service, its tasks and the nodes.
struct ServiceProgress {
  std::string headline;
  std::vector<std::string> rows;
  std::string error;  // of a task that should be running but is not
  size_t running = 0, desired = 0;
  bool is_job = false;
  bool has_no_tasks = false;  // A global service has no task on any node.
  // After a scale-down, the service is complete only when the surplus tasks are gone.
  bool is_complete() const { return is_job ? running >= desired : running == desired; }
};

std::string format_task_row(size_t number, size_t total, const Json* task) {
  const std::string count = std::to_string(number) + "/" + std::to_string(total) + ": ";
  if (!task) return count;
  const std::string error = string_at(*task, {"Status", "Err"}),
                    state = string_at(*task, {"Status", "State"});
  if (!error.empty()) return count + ellipsize(escape_control_characters(error), 75);
  const auto step = static_cast<size_t>(std::ranges::find(kTaskStates, state) - kTaskStates.begin()) + 1;
  const size_t bar_width = std::min<size_t>(50, step * 50 / kTaskStates.size());
  return count + state + std::string(state.size() < 10 ? 10 - state.size() : 1, ' ') + "[" +
         std::string(bar_width, '=') + ">" + std::string(50 - bar_width, ' ') + "]";
}

bool is_newer(const Json& a, const Json& b) {
  return string_at(a, {"CreatedAt"}) > string_at(b, {"CreatedAt"});
}

// Returns the newest task of each slot, or of each node for a global service.
std::map<std::string, const Json*> newest_task_per_slot(const Json& tasks) {
  std::map<std::string, const Json*> out;
  for (const auto& task : array_at(tasks, {})) {
    const std::string slot = string_at(task, {"Slot"}),
                      slot_key = slot.empty() || slot == "0"
                                     ? string_at(task, {"NodeID"})
                                     : std::string(8 - std::min<size_t>(8, slot.size()), '0') + slot;
    auto& newest = out[slot_key];
    if (!newest || is_newer(task, *newest)) newest = &task;
  }
  return out;
}

// Returns the error of the most recent failed task, such as " (task: non-zero exit (1))".
std::string describe_last_failure(const Json& tasks) {
  const Json* last = nullptr;
  for (const auto& task : array_at(tasks, {})) {
    const std::string state = string_at(task, {"Status", "State"});
    if ((state == "failed" || state == "rejected") && (!last || is_newer(task, *last))) last = &task;
  }
  const std::string error = last ? string_at(*last, {"Status", "Err"}) : "";
  return error.empty() ? "" : " (" + escape_control_characters(error) + ")";
}

void measure_job_progress(const Json& service, const Json& tasks, size_t nodes, ServiceProgress& progress) {
  progress.is_job = true;
  const Json* replicated = find_at(service, {"Spec", "Mode", "ReplicatedJob"});
  progress.desired = replicated ? static_cast<size_t>(int_at(*replicated, {"TotalCompletions"})) : nodes;
  const std::string iteration = string_at(service, {"JobStatus", "JobIteration", "Index"});
  for (const auto& task : array_at(tasks, {}))
    if (string_at(task, {"JobIteration", "Index"}) == iteration)
      progress.running += string_at(task, {"Status", "State"}) == "complete";
  progress.headline = "job progress: " + std::to_string(progress.running) + " out of " +
                      std::to_string(progress.desired) + " complete";
}

ServiceProgress measure_progress(const Json& service, const Json& tasks, const Json& nodes) {
  ServiceProgress out;
  const auto ready = std::ranges::count_if(array_at(nodes, {}), [](const Json& node) {
    return string_at(node, {"Status", "State"}) != "down" &&
           string_at(node, {"Spec", "Availability"}) == "active";
  });
  const auto newest_tasks = newest_task_per_slot(tasks);
  if (find_at(service, {"Spec", "Mode", "ReplicatedJob"}) ||
      find_at(service, {"Spec", "Mode", "GlobalJob"})) {
    measure_job_progress(service, tasks, static_cast<size_t>(ready), out);
    return out;
  }
  const Json* replicas = find_at(service, {"Spec", "Mode", "Replicated", "Replicas"});
  // For a global service, the orchestrator determines the desired count by the tasks that it creates.
  const size_t scheduled_nodes =
      static_cast<size_t>(std::ranges::count_if(newest_tasks, [](const auto& entry) {
        return string_at(*entry.second, {"DesiredState"}) == "running";
      }));
  out.desired = replicas ? static_cast<size_t>(int_at(service, {"Spec", "Mode", "Replicated", "Replicas"}))
                         : scheduled_nodes;
  for (const auto& [place, task] : newest_tasks) {
    if (string_at(*task, {"DesiredState"}) != "running" && string_at(*task, {"DesiredState"}) != "ready")
      continue;
    const bool is_running = string_at(*task, {"Status", "State"}) == "running";
    out.running += is_running && string_at(*task, {"DesiredState"}) == "running";
    if (const std::string error = string_at(*task, {"Status", "Err"}); !is_running && !error.empty())
      out.error = error;
    if (out.rows.size() < kMaxRows)
      out.rows.push_back(format_task_row(out.rows.size() + 1, out.desired, task));
  }
  while (out.rows.size() < std::min(out.desired, kMaxRows))
    out.rows.push_back(format_task_row(out.rows.size() + 1, out.desired, nullptr));
  if (out.desired > kMaxRows) out.rows.clear();
  if (!replicas && newest_tasks.empty()) {  // The orchestrator has not created tasks yet.
    out.desired = 1;
    out.has_no_tasks = true;
    out.headline = "overall progress: waiting for new tasks";
    return out;
  }
  out.headline = "overall progress: " + std::to_string(out.running) + " out of " +
                 std::to_string(out.desired) + " tasks";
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

class ServiceWaiter {
 public:
  ServiceWaiter(Client& client, const std::string& id, const ServiceWaitOptions& options)
      : client_(client),
        id_(id),
        options_(options),
        printer_(options.quiet),
        signals_(SignalPipe::Set::kInterrupts) {}

  Result<int> run() {
    for (;;) {
      TRY(const Json service, client_.get("/services/" + id_));
      TRY(const Json tasks,
          client_.get("/tasks?filters=" +
                      url_encode(dump(JsonObject{{"service", JsonObject{{id_, true}}},
                                                 {"_up-to-date", JsonObject{{"true", true}}}}))));
      TRY(const Json nodes, client_.get("/nodes"));
      const ServiceProgress progress = measure_progress(service, tasks, nodes);
      last_failure_ = describe_last_failure(tasks);
      const std::string stall_reason =
          options_.strict ? stall_detector_.observe(service, tasks, progress.is_complete()) : "";
      TRY(const auto exit_code, evaluate(service, progress, stall_reason));
      if (exit_code) return *exit_code;
      if (const auto outcome = stable_outcome(service, tasks)) {
        if (!*outcome) return fail(wrap("service " + id_ + " is not running", outcome->error()));
        printer_.show({progress.headline, "verify: Service " + id_ + " converged"});
        return 0;
      }
      pollfd interrupt{signals_.fd(), POLLIN, 0};
      if (::poll(&interrupt, 1, 200) > 0 && was_interrupted()) return 0;
    }
  }

 private:
  using ExitCode = std::optional<int>;

  // The orchestrator reacts to a change within moments, so an outcome counts only after it has held for a
  // while.
  std::optional<Result<>> stable_outcome(const Json& service, const Json& tasks) {
    const auto outcome = final_outcome(service, tasks);
    final_polls_ = outcome ? final_polls_ + 1 : 0;
    return final_polls_ >= kFinalPolls ? outcome : std::nullopt;
  }

  bool was_interrupted() {
    const int signal_number = signals_.next();
    if (signal_number != SIGINT && signal_number != SIGTERM) return false;
    print_error("Operation continuing in background.\nUse `panal service ps " + id_ + "` to check progress.");
    return true;
  }

  Result<ExitCode> evaluate(const Json& service, const ServiceProgress& progress,
                            const std::string& stall_reason) {
    const std::string state = string_at(service, {"UpdateStatus", "State"}),
                      message = string_at(service, {"UpdateStatus", "Message"});
    std::vector<std::string> lines = {progress.headline +
                                      (progress.error.empty() || ::isatty(2)
                                           ? ""
                                           : " (" + escape_control_characters(progress.error) + ")")};
    if (::isatty(2)) lines.insert(lines.end(), progress.rows.begin(), progress.rows.end());
    if (state == "paused" || state == "rollback_paused") {
      printer_.show(lines);
      return fail(Code::kInternal, std::string("service ") + (state == "paused" ? "update" : "rollback") +
                                       " paused: " + message);
    }
    if (state.starts_with("rollback")) lines.push_back("rollback: " + escape_control_characters(message));
    std::string extra_status;
    if (options_.extra_condition) {
      TRY(extra_status, options_.extra_condition(service));
    }
    if (!extra_status.empty()) lines.push_back(extra_status);
    const bool is_update_finished = state.empty() || state == "completed" || state == "rollback_completed";
    if (!progress.is_complete() || !is_update_finished || !extra_status.empty()) {
      if (complete_since_) lines.push_back("verify: Detected task failure");
      complete_since_.reset();
      if (!stall_reason.empty() && progress.has_no_tasks)
        lines = {"overall progress: the service has no tasks, because no node is eligible"};
      printer_.show(lines);
      if (stall_reason.empty()) return ExitCode();
      if (progress.has_no_tasks) return ExitCode(0);
      return fail(Code::kInternal, "service " + id_ + " is not running: " + stall_reason);
    }
    if (progress.is_job) {
      lines.push_back("job complete");
      printer_.show(lines);
      return ExitCode(0);
    }
    return verify_stable(service, state, message, std::move(lines));
  }

  // All tasks are running. The service has converged once they have kept running for its monitor period.
  Result<ExitCode> verify_stable(const Json& service, const std::string& state, const std::string& message,
                                 std::vector<std::string> lines) {
    const int64_t monitor = int_at(service, {"Spec", "UpdateConfig", "Monitor"});
    if (!complete_since_) complete_since_ = cli::wall_time_now();
    const Duration remaining =
        Duration(monitor ? monitor : kDefaultMonitorNs) - (cli::wall_time_now() - *complete_since_);
    if (remaining > Duration(0)) {
      const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(remaining).count() + 1;
      lines.push_back("verify: Waiting " + std::to_string(seconds) +
                      " seconds to verify that tasks are stable...");
      printer_.show(lines);
      return ExitCode();
    }
    lines.push_back("verify: Service " + id_ + " converged");
    printer_.show(lines);
    if (state != "rollback_completed" || options_.expects_rollback) return ExitCode(0);
    print_error("service rolled back: " + message + last_failure_);
    return ExitCode(options_.strict ? 2 : 1);
  }

  Client& client_;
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

Result<int> wait_for_service(Client& client, const std::string& id, const ServiceWaitOptions& options) {
  return ServiceWaiter(client, id, options).run();
}

}  // namespace panal::cli
