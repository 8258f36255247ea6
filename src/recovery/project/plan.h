// Decides what the restore of a project takes from a backup, and where that goes. It does no I/O.
#pragma once
#include "recovery/node/messages.h"
#include "recovery/project/state.h"
#include "store/store.h"

namespace panal::project_restore {

struct PresentNode {
  std::string name, machine;
  Result<NodeReply> survey;
};
// By ID, which is empty outside a swarm.
using PresentNodes = std::map<std::string, PresentNode>;

struct PlanInput {
  std::string project;
  const Request& request;
  const std::vector<BackupSummary>& backups;
  const BackupManifest& manifest;
  const Store* backup;  // the swarm's state in it, or null
  const Store* store;   // null outside a swarm
  const PresentNodes& nodes;
};

// The state lacks the stamp, the writer and the previous release.
Result<State> plan_restore(const PlanInput& input);

}  // namespace panal::project_restore
