// What a node does for the restore of a project. Each step can be repeated.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal::project_restore {

// The values of NodeRequest::operation.
inline constexpr const char* kSurvey = "project-survey";
// These take the release's records. The first one may also get the copies of their images.
inline constexpr const char* kObtainImages = "project-images";
inline constexpr const char* kCheckVolumes = "project-volumes";
inline constexpr const char* kStopContainers = "project-stop";
inline constexpr const char* kRemoveOtherContainers = "project-remove";
inline constexpr const char* kStartContainers = "project-start";
// These take one item. The first one only checks an item that a running container could tamper with.
inline constexpr const char* kStageData = "project-stage";
inline constexpr const char* kStageRemainingData = "project-stage-remaining";
inline constexpr const char* kExchangeData = "project-exchange";
inline constexpr const char* kCheckPreviousData = "project-check-previous";
inline constexpr const char* kRevertData = "project-revert";
inline constexpr const char* kRemoveStagedData = "project-remove-staged";

// Reduces BackupNode::containers to the project's. The text is empty if it has none.
Result<std::string> select_containers(const std::string& records, const std::string& project);

// The reply has the records of the project's containers, and the mounts of all others.
Task<NodeReply> survey_node(const BackupEngine& engine, std::string project);
Task<Result<NodeReply>> take_node_step(const BackupEngine& engine, const NodeRequest& request, Cancel cancel);

}  // namespace panal::project_restore
