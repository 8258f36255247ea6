// Selects the failed tasks that explain why a wait has failed, and formats them. It has no I/O.
#pragma once
#include <deque>
#include <string>
#include <string_view>

#include "client/swarm_types.h"

namespace panal::cli {

// The pointers are null if no task has failed, and equal if the series has one failure.
struct FailureSeries {
  const client::TaskInfo* first = nullptr;
  const client::TaskInfo* latest = nullptr;
};

// Returns the latest failure among `tasks`, and the first of the consecutive failures in its slot. It ignores
// the failures from which their slot had recovered before `since`.
FailureSeries find_failure_series(const client::ServiceInfo& service,
                                  const std::vector<client::TaskInfo>& tasks, WallTime since);

// Keeps the end of a log, in a bounded size.
class LastLines {
 public:
  void feed(std::string_view data);
  // Long lines are truncated, and control characters are escaped.
  std::vector<std::string> lines() const;

  static constexpr size_t kMaxLines = 10;

 private:
  std::deque<std::string> lines_;
  bool is_line_open_ = false;
};

struct TaskFailure {
  client::TaskInfo task = {};
  std::string name = {};  // such as "web.1"
  std::string node = {};
  std::vector<std::string> lines = {};
};

// Returns the lines of the report. It omits `first` if that has the same error and output.
std::vector<std::string> format_failures(const TaskFailure& first, const TaskFailure& latest);

}  // namespace panal::cli
