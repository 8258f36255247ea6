// Finds what this node has to back up, and how its labels want that done.
#pragma once
#include "recovery/node/mount_users.h"

namespace panal {

// Only a node that the swarm trusts may add the images of its own containers, because a restore tags them.
enum class OwnImages { kOmit, kInclude };
NodeInventory take_inventory(const BackupEngine& engine, const NodeRequest& request, OwnImages own_images);

}  // namespace panal
