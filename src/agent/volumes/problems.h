// Records what keeps a primary from protecting its data as configured, for the report and as events.
#pragma once
#include "agent/volumes/context.h"

namespace panal {

// Records a failure of recurring work, or clears it after a success. `work` is the problem's kind, and names
// it in the message and the event, as in "hook".
void set_outcome(const VolumeContext& context, VolumeCopy& copy, const std::string& work,
                 const Result<>& result);
// Applies the option `size` to the data directory. A pool that cannot do that is a problem, not an error.
Task<void> limit_size(const VolumeContext& context, CopyPtr copy);

}  // namespace panal
