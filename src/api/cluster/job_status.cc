#include "api/cluster/job_status.h"

#include "base/time.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/spec/policies.h"

namespace panal {

std::string mode_name(ServiceMode mode) {
  switch (mode) {
    case ServiceMode::kReplicated:
      return "replicated";
    case ServiceMode::kGlobal:
      return "global";
    case ServiceMode::kReplicatedJob:
      return "replicated-job";
    case ServiceMode::kGlobalJob:
      return "global-job";
  }
  return {};
}

uint64_t job_iteration(uint64_t spec_version) { return spec_version ? spec_version - 1 : 0; }

std::string_view displayed_desired_state(const ClusterTask& task) {
  // Docker shows "remove" only while a surplus replica stops. Tools count any other state as busy.
  if (task.desired_state == TaskState::kRemove && (is_terminal(task.status.state) || task.slot == 0))
    return name_of(TaskState::kShutdown);
  return name_of(task.belongs_to_job && task.desired_state == TaskState::kRunning ? TaskState::kComplete
                                                                                  : task.desired_state);
}

// Returns true if the job has a schedule and its last update did not use --force, so that the update started
// no run.
static bool waits_for_schedule(const Service& job) {
  const bool forced = job.previous && job.previous->task.force_update < job.spec.task.force_update;
  return has_schedule(job.spec) && !forced;
}

void add_job_status(const Store& store, const Service& job, JsonObject& response) {
  // A client waits for a job until its current run is complete, unless the service reports a completed
  // update. In this case, there is no run to wait for.
  if (waits_for_schedule(job))
    response["UpdateStatus"] =
        JsonObject{{"State", "completed"}, {"Message", "the job runs on its schedule"}};
  else if (job.last_run == WallTime{})
    response["UpdateStatus"] =
        JsonObject{{"State", "completed"}, {"Message", "the job runs with its next update"}};
  response["JobStatus"] = JsonObject{{"JobIteration", JsonObject{{"Index", job_iteration(job.spec_version)}}},
                                     {"LastExecution", rfc3339(job.last_run)}};
  // The field is present only if the client requested the status. A job's counts replace those of replicas.
  if (!response.contains("ServiceStatus")) return;
  const JobProgress progress = job_progress(store, job);
  response["ServiceStatus"] = JsonObject{{"RunningTasks", progress.running},
                                         {"DesiredTasks", progress.desired},
                                         {"CompletedTasks", progress.completed}};
}

}  // namespace panal
