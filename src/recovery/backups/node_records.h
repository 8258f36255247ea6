// Carries the labels and containers of each node from one backup to the next. It does no I/O. `store` is null
// outside a swarm.
#pragma once
#include "recovery/node/messages.h"
#include "store/store.h"

namespace panal {

struct NodeSurveyResult {
  std::string node_id, node;
  bool is_down = false;
  Result<NodeInventory> inventory;
};

using SurveysById = std::map<std::string, const NodeSurveyResult*>;

bool is_worker_node(const Store* store, const std::string& node_id);
// A machine gets another node ID when it creates or joins a swarm. Returns the manifest with the current
// ones.
BackupManifest follow_rejoined_nodes(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                                     BackupManifest previous);
// `manifest` must have its items already.
void add_node_records(const Store* store, const SurveysById& nodes, const BackupManifest& previous,
                      BackupManifest& manifest);

}  // namespace panal
