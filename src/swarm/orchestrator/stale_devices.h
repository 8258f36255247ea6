// Detects tasks whose device was reconnected. A container keeps the device number that it was started with,
// so only a new task can use the device again. Shared devices have no recorded numbers, and are not checked.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Whether one of the task's exclusive devices has another number on its node now, or is gone from there while
// another node could run the task.
bool has_stale_device(Draft& draft, const Service& service, const ClusterTask& task, const Node& node);

}  // namespace panal
