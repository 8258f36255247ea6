// Decides which data a deployment copies before it gives a service another image.
//
// A service is a client of a mount if it can write to it, or names a service that can. The mounts that have
// an upgraded client are copied, and those that share one form a checkpoint.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

// Its value lists paths in the container: mounts to copy whatever their size, and, after a "-", mounts or
// subdirectories to leave out.
constexpr const char* kCheckpointLabel = "panal.checkpoint";

// Adds the checkpoints, and what they copy and leave out. The plan must have its services.
Result<> plan_checkpoints(const PlanInput& input, Plan& plan);

}  // namespace panal::project
