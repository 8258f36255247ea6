#include "api/cluster/job_status.h"

#include "base/time.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/policy/job_schedule.h"
#include "swarm/spec/feature_gates.h"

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

uint64_t iteration_of(uint64_t spec_version) { return spec_version ? spec_version - 1 : 0; }

std::string_view wish_of(const ClusterTask& t) {
  // Docker shows "remove" only while a surplus replica stops. Tools count any other state as busy.
  if (t.desired == TaskState::kRemove && (terminal(t.status.state) || t.slot == 0))
    return name_of(TaskState::kShutdown);
  return name_of(t.job && t.desired == TaskState::kRunning ? TaskState::kComplete : t.desired);
}

Result<> check_job(const Store& store, const ServiceSpec& spec) {
  if (!is_job(spec.mode)) return {};
  if (spec.update)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = Jobs may not have an update config");
  return check_managers_know(store, "jobs");
}

// A client waits for a job until its current run is complete, unless the service reports a completed update.
// A write does not start a scheduled job, so there is no run to wait for, except after --force.
static bool waits_for_schedule(const Service& job) {
  const bool forced = job.previous && job.previous->task.force_update < job.spec.task.force_update;
  return has_timetable(job.spec) && !forced;
}

void show_job(const Store& store, const Service& job, JsonObject& answer) {
  if (waits_for_schedule(job))
    answer["UpdateStatus"] = JsonObject{{"State", "completed"}, {"Message", "the job runs on its schedule"}};
  answer["JobStatus"] = JsonObject{{"JobIteration", JsonObject{{"Index", iteration_of(job.spec_version)}}},
                                   {"LastExecution", rfc3339(job.last_run)}};
  if (!answer.contains("ServiceStatus")) return;
  const JobProgress now = progress_of(store, job);
  answer["ServiceStatus"] = JsonObject{
      {"RunningTasks", now.running}, {"DesiredTasks", now.desired}, {"CompletedTasks", now.completed}};
}

}  // namespace panal
