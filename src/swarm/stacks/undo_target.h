// Chooses the specs to which an undo returns. It does no I/O.
//
//   Before the deployment                               The service returns to
//   --------------------------------------------------  ----------------------------------------------
//   it ran with a writable mount, or the file lacks it  the spec that it had
//   its release had broken one of the file's services   the last revision in which all of those worked
//   otherwise                                           the spec that it had
//
// The services of a release return together, because their versions belong together. None is removed or
// created for that.
#pragma once
#include "swarm/stacks/restore.h"

namespace panal::stacks {

// For the active deployment.
RestoreTarget choose_undo_target(const StackHistory& history);

}  // namespace panal::stacks
