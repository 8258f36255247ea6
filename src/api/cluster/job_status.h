// The fields of API responses that are specific to jobs.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal {

// Returns Docker's name for a mode, such as "replicated-job".
std::string mode_name(ServiceMode mode);
// Converts a job's spec version to its JobIteration, which Docker numbers from 0.
uint64_t job_iteration(uint64_t spec_version);
// Returns the DesiredState that the API shows. For a job's task, it is "complete" instead of "running". For a
// task that has ended or belongs to a global service, it is "shutdown" instead of "remove".
std::string_view displayed_desired_state(const ClusterTask& task);
// Adds the job's fields to a service response.
void add_job_status(const Store& store, const Service& job, JsonObject& response);

}  // namespace panal
