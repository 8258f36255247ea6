// What the API says of jobs.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal {

/// Docker's word for clients and filters: "replicated-job".
std::string mode_name(ServiceMode mode);
/// Docker counts the runs of a job from 0.
uint64_t job_iteration(uint64_t spec_version);
/// What is wanted of a task: one of a job is to end.
std::string_view displayed_desired_state(const ClusterTask& task);
/// Refuses what a job cannot have, and jobs where a manager does not know them. Other services pass.
Result<> check_job(const Store& store, const ServiceSpec& spec);
/// Completes a service's answer for one that is a job.
void add_job_status(const Store& store, const Service& job, JsonObject& response);

}  // namespace panal
