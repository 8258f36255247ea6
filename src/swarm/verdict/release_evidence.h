// Derives from the history of a stack what the tasks of a service must show, because its last release did.
// This code does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// Whether the service is no job, and the swarm leaves its tasks alone once they have exited with code 0.
inline bool may_finish(const ServiceSpec& spec) {
  return !is_job(spec.mode) && spec.task.restart.condition != RestartCondition::kAny;
}

// Whether the process has exited with code 0 by itself, rather than in response to a stop.
inline bool has_task_finished(const ClusterTask& task) {
  return task.status.state == TaskState::kComplete && task.status.failure_cause == FailureCause::kNone;
}

// Returns the evidence of the service's last release, or null if the service is new or in no stack.
const ReleaseEvidence* find_last_evidence(const Store& store, const Service& service);
// Returns the ports on which the last release listened, and the targets of the published ports that the
// stack served before. There are none once all tasks have shown them.
std::set<uint16_t> find_required_ports(const Store& store, const Service& service);
// Whether the spec is that of a command that has run once, and must not run when the stack returns to it.
bool is_one_time_command(const StackHistory& history, const RecordedSpec& recorded);

}  // namespace panal
