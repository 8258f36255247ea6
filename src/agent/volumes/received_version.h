// The only writers of VolumeCopy::received. A replica stores its version atomically with its files, as the
// label of a transfer. The caller holds the copy's mutex.
#pragma once
#include "agent/volumes/context.h"

namespace panal {

// An empty label means that the files are no received version, so that the record describes them.
void set_received(VolumeCopy& copy, const std::string& label);
// Completes an interrupted update, and reads the label. After a failure, the copy has no version.
Task<Result<>> recover_received(const VolumeContext& context, CopyPtr copy);
// Discards the label and any partial transfer. Call it before anything but a transfer changes the files.
Task<Result<>> forget_received(const VolumeContext& context, CopyPtr copy);

}  // namespace panal
