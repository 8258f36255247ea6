#pragma once
#include "api/cluster/common.h"

namespace panal {

// Returns the last lines of a task's log, in a bounded size and time. What cannot be read is left out.
Task<std::string> read_task_log_tail(ApiDeps& deps, const Manager& manager, std::string task_id);

}  // namespace panal
