// Decides whether the tasks of a service wait for something that has an end of its own. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal::stacks {

// Whether the task is pulling its image, awaits its health check or a restore, or is in its stop grace
// period.
bool is_task_in_progress(const Store& store, const ClusterTask& task, WallTime now);
// Whether one of its tasks is in progress, or one of its volumes is being copied.
bool has_task_in_progress(const Store& store, const Service& service, WallTime now);
// Whether the task is about to release its address, ports, devices and data.
bool is_in_stop_grace(const ClusterTask& task, WallTime now);

}  // namespace panal::stacks
