// What a person does with Compose and the engine's own commands, past Panal's deployments.
#pragma once
#include "sim/lifetimes/world.h"

namespace panal::lifetime_sim {

struct UpOptions {
  bool pulls = false, recreates = false, has_tools = false;
};
Result<> compose_up(World& world, const std::string& directory, UpOptions options = {});
void compose_stop(World& world);
void compose_down(World& world);
void remove_project_volumes(World& world);
// As `system prune --all`, which keeps the images of revisions.
void prune_system(World& world);
// Starts a container of another project in the network namespace of `owner`.
void start_guest(World& world, const SimContainer& owner);
// A container whose mounts are on an absent disk waits for it.
void reboot(World& world, bool has_second_disk);

}  // namespace panal::lifetime_sim
