// Supports `docker top`, which runs ps on the host and keeps the lines of the container's processes. These
// functions do no I/O.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct ProcessTable {
  std::vector<std::string> titles;
  std::vector<std::vector<std::string>> rows;
};

// Splits `ps_args`, which defaults to "-ef". Rejects a column that has the title PID but holds something
// else, unless the first argument defines it.
Result<std::vector<std::string>> parse_ps_args(const std::string& ps_args);
// Keeps the rows of `pids`. A thread, whose PID is shown as "-", belongs to the preceding process.
Result<ProcessTable> parse_ps(const std::string& output, const std::set<int>& pids);

}  // namespace panal
