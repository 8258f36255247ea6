// Decides which step of a project's restore comes next. It does no I/O.
//
// kPrepare  Stages the data and obtains the images. An undo checks that the previous ones still exist.
// kStop     Stops the containers, and keeps the services from running tasks.
// kReplace  Replaces the containers, the data and the specs. Only this step changes them.
// kStart    Starts the project. It follows a complete kReplace, or none at all.
// kCleanUp  Removes what was staged.
#pragma once
#include "model/project_restore.h"

namespace panal::project_restore {

enum class Outcome { kSucceeded, kFailed, kUndoRequested };

// Returns the same position for a step that is to be repeated.
Position next_position(Position position, Outcome outcome);

}  // namespace panal::project_restore
