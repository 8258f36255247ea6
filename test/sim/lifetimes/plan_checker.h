// The printed plan is what happens, and an undo returns what was there.
//
// - A command that is refused changes nothing, and one fails only for a cause in the world.
// - Exactly the printed files and containers change, and the same command then has an empty plan.
// - After an undo, files, modes, tags, containers, their networks and whether they run are as before. The new
//   files of a first deployment stay.
// - A service that returns to the newer version gets the files that it had with that.
// - Every sender resolves the project's directory to the same services, networks and volumes.
#pragma once
#include "sim/lifetimes/facts.h"

namespace panal::lifetime_sim {

void check_outcome(World& world, const Trial& trial);
void check_next_plan(World& world, const Leader& leader, const Trial& trial);
void check_senders_agree(World& world, const Leader& leader);

}  // namespace panal::lifetime_sim
