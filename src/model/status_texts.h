// The adapter between typed statuses and their texts. Releases before 0.13.0 stored only the texts. The JSON
// decoders derive a missing member here, so all other code sees only types.
//
// The texts that these functions recognize are part of the stored format.
#pragma once
#include <optional>

#include "model/cluster.h"

namespace panal {

WaitReason derive_wait_reason(const TaskStatus& status);
FailureCause derive_failure_cause(const TaskStatus& status);
Wait derive_wait(const UpdateStatus& update);
bool derive_is_obstacle_rollback(const UpdateStatus& update);
DownCause derive_down_cause(const Node& node);
// Returns the VolumeProblem::kind of a warning. Releases before 0.9.0 report a problem only as a warning.
std::optional<std::string> derive_volume_problem_kind(const std::string& warning);

// Replaces the wait of an active rollout, and the end of its message, where clients find it.
void set_update_wait(UpdateStatus& update, Wait wait);

}  // namespace panal
