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

// ---- Damage: data that fails its checksums or differs from a replica's. Only a side that fails its
// checksums is ever overwritten. Anything else is recorded until a verification finds no damage.

// Repairs what a transfer to the node has recovered, and records and reports what it has found.
Task<Result<>> handle_damage(const VolumeContext& context, CopyPtr copy, std::string node_id,
                             const SendResult& result);
// Returns what a transfer to the node has left unrepaired and what a person can do, or an empty string.
std::string describe_unrepaired(const VolumeContext& context, const VolumeCopy& copy,
                                const std::string& node_id, const SendResult& result);
// Records whether a backup of the latest snapshot has read damaged files, and fails if there are any.
Task<Result<>> check_backup_source(const VolumeContext& context, CopyPtr copy, const BackupResult& result);
// An empty message clears the damage.
Task<void> set_damage(const VolumeContext& context, CopyPtr copy, std::string message);
// Records on a replica whether its primary has damage, so that a move or a failover does not hide it.
Task<Result<>> inherit_damage(const VolumeContext& context, CopyPtr copy, bool has_damage);

}  // namespace panal
