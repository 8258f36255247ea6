#include "cli/service/progress.h"

#include <fmt/core.h>
#include <poll.h>
#include <signal.h>

#include <algorithm>
#include <csignal>
#include <cstdio>

#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "cli/format/values.h"
#include "cli/service/failure_report.h"
#include "cli/service/poller.h"
#include "cli/service/progress_printer.h"
#include "cli/terminal/signals.h"

namespace panal::cli {

namespace {

using client::ServiceInfo;
using client::TaskInfo;

constexpr size_t kBarWidth = 50;

// Returns the task's error if it has one. Otherwise, it returns the state and a bar that grows with each
// state up to running.
std::string format_task_progress(const TaskInfo& task) {
  if (!task.error.empty()) return ellipsize(escape_control_characters(task.error), 75);
  const size_t filled = std::min(kBarWidth, static_cast<size_t>(task.state) * kBarWidth /
                                                static_cast<size_t>(TaskInfo::State::kRunning));
  return fmt::format("{:<9} [{}>{}]", client::task_state_name(task.state), std::string(filled, '='),
                     std::string(kBarWidth - filled, ' '));
}

// A terminal shows a row per slot. Without one, the headline carries the error of a task.
std::vector<std::string> format_service_progress(const ServiceProgress& progress, bool is_terminal) {
  std::vector<std::string> lines = {progress.headline};
  if (!is_terminal && !progress.error.empty())
    lines[0] += " (" + escape_control_characters(progress.error) + ")";
  if (!is_terminal || progress.is_job || progress.has_no_tasks || progress.desired > kMaxProgressRows)
    return lines;
  for (size_t row = 0; row < std::max(progress.desired, progress.rows.size()); ++row)
    lines.push_back(fmt::format("{}/{}: {}", row + 1, progress.desired,
                                row < progress.rows.size() ? format_task_progress(progress.rows[row]) : ""));
  return lines;
}

// Returns the line below the progress, if any.
std::string format_verify_line(const std::string& id, const WaitStatus& status) {
  switch (status.phase) {
    case WaitPhase::kVerifying:
      return fmt::format("verify: Waiting {} seconds to verify that tasks are stable...",
                         status.remaining / 1s + 1);
    case WaitPhase::kPortClosed:
      return "verify: Waiting for the ports to open...";
    case WaitPhase::kConverged:
      return "verify: Service " + id + " converged";
    case WaitPhase::kJobComplete:
      return "job complete";
    case WaitPhase::kRolledBack:
      return "verify: Service " + id + " runs its previous version";
    default:
      return status.has_lost_task ? "verify: Detected task failure" : "";
  }
}

// Polls a service and prints its progress until it converges or fails, or the user interrupts the wait.
class ServiceWaiter {
 public:
  ServiceWaiter(const client::Client& client, const std::string& id, const ServiceWaitOptions& options)
      : client_(client),
        id_(id),
        options_(options),
        poller_(client, options.policy),
        printer_(options.quiet),
        signals_(SignalPipe::Set::kInterrupts) {}

  Result<int> run() {
    for (;;) {
      TRY(const ServiceInfo service, client_.services().inspect(id_));
      std::string extra_status;
      if (options_.extra_condition) {
        TRY(extra_status, options_.extra_condition(service));
      }
      TRY(const WaitStatus status, poller_.poll({.service = service, .is_held = !extra_status.empty()}));
      show(service, status, extra_status);
      if (status.is_over()) return finish(service, status);

      pollfd interrupt{signals_.fd(), POLLIN, 0};
      if (::poll(&interrupt, 1, static_cast<int>(kWaitPollInterval.count())) <= 0) continue;
      if (const int signal_number = signals_.next()) {
        print_background_notice("service ps " + id_);
        return is_strict() ? terminate_with_signal(signal_number) : 0;
      }
    }
  }

 private:
  bool is_strict() const { return options_.policy.rules != WaitRules::kDocker; }

  void show(const ServiceInfo& service, const WaitStatus& status, const std::string& extra_status) {
    if (!status.warning.empty()) {
      printer_.erase();
      print_error("WARNING: " + escape_control_characters(status.warning));
    }
    std::vector<std::string> lines = format_service_progress(status.progress, printer_.is_terminal());
    if (status.phase == WaitPhase::kNoEligibleNode)
      lines[0] = "overall progress: the service has no tasks, because no node is eligible";
    if (service.update_state == ServiceInfo::UpdateState::kRollbackStarted ||
        service.update_state == ServiceInfo::UpdateState::kRollbackCompleted)
      lines.push_back("rollback: " + escape_control_characters(service.update_message));
    if (!extra_status.empty()) lines.push_back(extra_status);
    if (std::string line = format_verify_line(id_, status); !line.empty()) lines.push_back(std::move(line));
    printer_.show(lines);
  }

  Result<int> finish(const ServiceInfo& service, const WaitStatus& status) const {
    if (status.phase != WaitPhase::kFailed && status.phase != WaitPhase::kRolledBack) return 0;
    for (const std::string& line : explain_failure(client_, service)) print_error(line);
    if (status.phase == WaitPhase::kFailed) return fail(Code::kInternal, status.error);
    print_error("service rolled back: " + service.update_message);
    return is_strict() ? kRolledBackExitCode : 1;
  }

  const client::Client& client_;
  const std::string& id_;
  const ServiceWaitOptions& options_;
  ServicePoller poller_;
  ProgressPrinter printer_;
  SignalPipe signals_;
};

}  // namespace

Result<int> wait_for_service(const client::Client& client, const std::string& id,
                             const ServiceWaitOptions& options) {
  return ServiceWaiter(client, id, options).run();
}

void print_background_notice(const std::string& command) {
  print_error("Operation continuing in background.\nUse `panal " + command + "` to check progress.");
}

int terminate_with_signal(int signal_number) {
  (void)std::fflush(stdout);
  (void)std::signal(signal_number, SIG_DFL);
  (void)std::raise(signal_number);
  return 128 + signal_number;
}

}  // namespace panal::cli
