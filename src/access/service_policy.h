// Decides on the services that a user writes, and on whatever else would let the user run code in a service.
#pragma once
#include "access/rights.h"

namespace panal::access {

// Checks a spec that the user writes, and records what its nodes must check in `spec.task.confinement`.
// `current` is null for a new service. The error has one line for each denial.
Result<> check_service(const Rights& rights, ServiceSpec& spec, const Service* current);
// Like check_service(), but a spec that leaves a service of the user's stack unchanged needs no grant.
Result<> admit_service(const Rights& rights, ServiceSpec& spec, const Service* current);
// Keeps the confinement of the mounts that an admin's update leaves as they are.
void inherit_confinement(const TaskSpec& current, TaskSpec& next);

// Whether the credentials that are stored for `stored` may be used for `next`. Someone else may have stored
// them, so they must not go to a registry that the user has chosen.
bool may_reuse_credentials(const Rights& rights, const TaskSpec& stored, const TaskSpec& next);

// Fails if the task has more rights than the user, who could take them over with `exec` or `cp`.
Result<> check_task_control(const Rights& rights, const ClusterTask& task);
// Fails if writing to the volume could change what a service with more rights runs, now or after a rollback.
// `through_service` is the one that the user updates or enters. Its stored spec counts as an earlier one.
Result<> check_volume_control(const Rights& rights, const std::string& volume,
                              const std::string& through_service = "");
// Fails if new content under this name could reach a service with more rights through one of its earlier or
// coming specs.
Result<> check_content_control(const Rights& rights, Kind kind, const std::string& name);
// Fails unless the user may give an image this name, push it or remove it.
Result<> check_image_name(const Rights& rights, const std::string& reference);

}  // namespace panal::access
