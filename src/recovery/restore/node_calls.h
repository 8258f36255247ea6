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
// Makes a node create the containers of the former one. `restored` are the items that it has. Returns notes.
Task<Result<std::vector<std::string>>> restore_containers_on(const BackupContext& context,
                                                             std::string node_id, std::string records,
                                                             std::vector<BackupItem> restored, Cancel cancel);
// Proposes hand_over_placement(). Returns its notes.
Task<Result<std::vector<std::string>>> hand_over_to(const BackupContext& context, BackupNode former,
                                                    std::string node_id);
// Proposes move_homes(). Returns its notes. It follows the data and the containers, because a deployment to
// the new home would otherwise start with empty volumes.
Task<Result<std::vector<std::string>>> move_homes_to(const BackupContext& context, BackupNode former,
                                                     std::string node_id);

}  // namespace panal
