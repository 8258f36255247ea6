// Applies a new spec to a service, and decides whether that starts a rolling update. It also records the task
// timestamps that the update is later evaluated by. The API, the policies and the rollout all change specs
// through these functions.
#pragma once
#include "model/cluster_state.h"

namespace panal {

// Whether two specs produce identical tasks, so that changing from one to the other needs no rolling update.
bool produce_same_tasks(const TaskSpec& a, const std::vector<PortConfig>& a_ports, const TaskSpec& b,
                        const std::vector<PortConfig>& b_ports);
// Whether the task already satisfies the spec. `node` is the task's node: a new placement does not replace a
// task whose node still qualifies.
bool task_matches_spec(const ClusterTask& task, const ServiceSpec& spec, const Node* node);
// Sets the spec of a service that is being created.
void set_initial_spec(Service& service, ServiceSpec spec, WallTime now);

enum class SpecChange { kUpdate, kRollback };
// Sets a new spec. It decides whether tasks must be replaced, and what becomes of an update in progress.
// A job has no rollout, and runs again unless it waits for its schedule. An autoscaled service keeps its
// spec's replica count if `next` only repeats the autoscaler's count.
void change_spec(Service& service, ServiceSpec next, SpecChange change, WallTime now);
// Rolls back a failed update, including the registry credentials. The service then has no previous spec.
void roll_back_service(Service& service, std::string reason, WallTime now);

// Keeps a one-time command, or a job without a schedule, from running until its next update.
void withhold_run(Service& service);
// Starts the job's next iteration.
void start_job_run(Service& job, WallTime now);

// Records a status from the task's agent. `now` is the time at which the leader received it.
void apply_task_status(ClusterTask& task, TaskStatus status, WallTime now);

}  // namespace panal
