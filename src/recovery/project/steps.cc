#include "recovery/project/steps.h"

namespace panal::project_restore {

static Position following(Position position) {
  if (position.step != Step::kEnded) position.step = static_cast<Step>(static_cast<int>(position.step) + 1);
  return position;
}

static Position after_failure(Position position) {
  switch (position.step) {
    case Step::kPrepare:
      // Nothing has changed, so the project stays as it is.
      return {Step::kCleanUp, !position.is_undo};
    case Step::kStop:
      return position.is_undo ? position : Position{Step::kStart, true};
    case Step::kReplace:
      // The data and the release may not match, so an undo can only try again.
      return position.is_undo ? position : Position{Step::kStop, true};
    default:
      return following(position);
  }
}

static Position after_undo_request(Position position) {
  if (position.is_undo) return position;
  if (position.step == Step::kPrepare) return {Step::kCleanUp, true};
  return {position.step >= Step::kCleanUp ? Step::kPrepare : Step::kStop, true};
}

Position next_position(Position position, Outcome outcome) {
  if (outcome == Outcome::kUndoRequested) return after_undo_request(position);
  return outcome == Outcome::kFailed ? after_failure(position) : following(position);
}

}  // namespace panal::project_restore
