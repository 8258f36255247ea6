// What a manager asks of a node, and writes to the store, in any kind of restore.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Builds the command again if another write comes first. Outside a swarm, it does nothing.
Task<Result<>> propose_until_current(const BackupContext& context,
                                     std::function<Result<Command>(const Store&)> build);
// Makes a node download the items. `request` has the options.
Task<Result<NodeReply>> restore_items_on(const BackupContext& context, const BackupArchive& archive,
                                         std::string node_id, std::vector<BackupItem> items,
                                         NodeRequest request = {});
// The items of a former node, by how far its successor is with them.
struct ContainerData {
  std::vector<BackupItem> restored;
  std::vector<BackupItem> awaited;  // They have failed or wait, and so do the containers that need them.
  std::vector<BackupItem> pending;  // Only services need them, and they may return at any time.
};
// Makes a node create the containers of the former one, and the directories of its projects. Returns notes.
Task<Result<std::vector<std::string>>> restore_containers_on(const BackupContext& context,
                                                             const BackupArchive& archive,
                                                             std::string node_id, BackupNode former,
                                                             ContainerData data);
// Proposes hand_over_placement(). Returns its notes.
Task<Result<std::vector<std::string>>> hand_over_to(const BackupContext& context, BackupNode former,
                                                    std::string node_id);
// Proposes move_homes(). Returns its notes. It follows the data and the containers, because a deployment to
// the new home would otherwise start with empty volumes.
Task<Result<std::vector<std::string>>> move_homes_to(const BackupContext& context, BackupNode former,
                                                     std::string node_id);

}  // namespace panal
