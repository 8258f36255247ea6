// Decides on a command as a whole, so that it also covers what a request changes indirectly, such as the
// services that use a secret. The manager that builds the command calls it, and the leader calls it again.
#pragma once
#include "access/rights.h"

namespace panal::access {

// A dry run ignores the deployment that has the stack's turn, because the real writes would wait for it.
enum class Timing { kNow, kAtItsTurn };

// `users` are those of `store`. A command without a user passes, except that it must not take over names. It
// also sets the MountConfinement of each service that the command writes.
Result<> authorize_command(const Store& store, const UserDocument& users, Command& command,
                           StandaloneLabels standalone = {}, Timing timing = Timing::kNow);
// Confines the bind mounts below a directory that a user may write to, and could put symbolic links in.
// Returns whether it has changed the task.
bool confine_granted_binds(const UserDocument& users, TaskSpec& task);

}  // namespace panal::access
