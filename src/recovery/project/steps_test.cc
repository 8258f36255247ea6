#include "recovery/project/steps.h"

#include <doctest/doctest.h>

namespace panal::project_restore {
namespace {

// What the steps have done to a project.
struct World {
  enum class Content { kPrevious, kMixed, kRestored };
  Position position = {Step::kPrepare};
  Content content = Content::kPrevious;
  bool may_run = true, is_started = true;
};

// A step that fails or is interrupted may have done any part of its work.
World take(World world, Outcome outcome) {
  const auto [step, is_undo] = world.position;
  const auto goal = is_undo ? World::Content::kPrevious : World::Content::kRestored;
  const bool is_done = outcome == Outcome::kSucceeded;
  if (step == Step::kStop) {
    world.is_started = false;
    world.may_run &= !is_done;
  } else if (step == Step::kReplace) {
    CHECK(!world.may_run);
    world.content = is_done ? goal : World::Content::kMixed;
  } else if (step == Step::kStart) {
    CHECK(world.content == goal);
    world.may_run = true;
    world.is_started = true;
  }
  world.position = next_position(world.position, outcome);
  return world;
}

void explore(const World& world, int depth) {
  if (world.position.step == Step::kEnded) {
    CHECK(world.is_started);
    CHECK(world.content == (world.position.is_undo ? World::Content::kPrevious : World::Content::kRestored));
  }
  if (depth == 0) return;
  if (!world.position.is_undo) explore(take(world, Outcome::kUndoRequested), depth - 1);
  if (world.position.step == Step::kEnded) return;
  for (const Outcome outcome : {Outcome::kSucceeded, Outcome::kFailed})
    explore(take(world, outcome), depth - 1);
}

}  // namespace

TEST_CASE("project restore: no sequence of failures starts a release on other data, or ends with a mixture") {
  explore({}, 13);
}

TEST_CASE("project restore: a failure while the data is replaced returns to the previous state") {
  Position position = next_position({Step::kReplace}, Outcome::kFailed);
  for (const Step step : {Step::kStop, Step::kReplace, Step::kStart, Step::kCleanUp, Step::kEnded}) {
    CHECK(position == Position{step, true});
    position = next_position(position, Outcome::kSucceeded);
  }
}

}  // namespace panal::project_restore
