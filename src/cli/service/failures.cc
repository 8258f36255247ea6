#include "cli/service/failures.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "base/terminal_text.h"

namespace panal::cli {

static constexpr size_t kMaxFailureLineBytes = 500;
// As in the swarm's restart policy, the failure of a task that has lasted this long begins a new series.
static constexpr Duration kLongTaskLifetime = 5min;

static constexpr Duration kTaskStartAllowance = 10s;

// An exit with code 0 counts if the task was meant to keep running, and has hardly outlasted the monitor
// period. The API has no start time, and a task's lifetime includes the restart delay and its start.
static bool counts_as_failure(const client::ServiceInfo& service, const client::TaskInfo& task) {
  if (task.state != client::TaskInfo::State::kComplete || !service.always_restarts())
    return task.has_failed();
  const Duration lifetime = task.state_changed.value_or(task.created) - task.created;
  const Duration delay = std::min(lifetime, Duration(service.typed_spec.task.restart.delay));
  return lifetime - delay - kTaskStartAllowance < service.update_monitor();
}

// `slot` has the newest task first.
static FailureSeries find_series_in_slot(const client::ServiceInfo& service,
                                         const std::vector<const client::TaskInfo*>& slot, WallTime since) {
  using State = client::TaskInfo::State;
  FailureSeries series;
  for (const client::TaskInfo* task : slot) {
    if (!counts_as_failure(service, *task)) {
      const bool has_worked = task->state == State::kRunning || task->state == State::kComplete;
      if (series.latest || (has_worked && task->created < since)) break;
      continue;
    }
    if (!series.latest) series.latest = task;
    series.first = task;
    if (task->state_changed.value_or(task->created) - task->created > kLongTaskLifetime) break;
  }
  return series;
}

FailureSeries find_failure_series(const client::ServiceInfo& service,
                                  const std::vector<client::TaskInfo>& tasks, WallTime since) {
  std::map<std::string, std::vector<const client::TaskInfo*>> slots;
  for (const client::TaskInfo& task : tasks) {
    const bool is_obsolete = service.is_job() ? task.job_iteration != service.job_iteration
                                              : task.slot > service.slot_count() && task.created < since;
    if (!is_obsolete) slots[service.is_global() ? task.node_id : std::to_string(task.slot)].push_back(&task);
  }
  FailureSeries found;
  for (auto& [key, slot] : slots) {
    std::ranges::sort(slot, std::ranges::greater(), &client::TaskInfo::created);
    const FailureSeries series = find_series_in_slot(service, slot, since);
    if (!series.latest) continue;
    if (!found.latest || series.latest->state_changed > found.latest->state_changed) found = series;
  }
  return found;
}

void LastLines::feed(std::string_view data) {
  for (const char c : data) {
    if (!is_line_open_) lines_.emplace_back();
    if (lines_.size() > kMaxLines) lines_.pop_front();
    is_line_open_ = c != '\n';
    // One more byte shows that the line is too long.
    if (is_line_open_ && lines_.back().size() <= kMaxFailureLineBytes) lines_.back() += c;
  }
}

std::vector<std::string> LastLines::lines() const {
  std::vector<std::string> out;
  for (std::string line : lines_) {
    if (line.size() > kMaxFailureLineBytes) {
      size_t end = kMaxFailureLineBytes;
      while (end > 0 && (line[end] & 0xc0) == 0x80) --end;  // a UTF-8 continuation byte
      line = line.substr(0, end) + "...";
    }
    if (line.ends_with('\r')) line.pop_back();  // A TTY ends its lines with CRLF.
    out.push_back(escape_control_characters(line));
  }
  return out;
}

static void append_task_failure(std::string_view title, const TaskFailure& failure,
                                std::vector<std::string>& out) {
  const client::TaskInfo& task = failure.task;
  std::string cause = task.error;
  if (cause.empty()) cause = task.exit_code ? fmt::format("exit code {}", *task.exit_code) : "unknown error";
  out.push_back(escape_control_characters(
      fmt::format("{} {} ({}) failed{}: {}", title, failure.name, task.id.substr(0, 12),
                  failure.node.empty() ? "" : " on " + failure.node, cause)));
  for (const std::string& line : failure.lines) out.push_back("  | " + line);
}

std::vector<std::string> format_failures(const TaskFailure& first, const TaskFailure& latest) {
  std::vector<std::string> out;
  const bool differs = first.task.error != latest.task.error || first.lines != latest.lines;
  if (differs) append_task_failure("First, task", first, out);
  append_task_failure(differs ? "Most recently, task" : "Task", latest, out);
  return out;
}

}  // namespace panal::cli
