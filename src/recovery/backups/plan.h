// Decides what a backup has, and which node uploads each item. It does no I/O, and trusts a node only about
// what that node may hold.
//
// An item that cannot be read now, or that has vanished, keeps its copy from the previous backup. The newest
// backup thus has the last copy of everything, and expiry cannot take that.
#pragma once
#include "recovery/backups/node_records.h"

namespace panal {

struct BackupPlan {
  BackupManifest manifest;  // The items have their previous copies, and new ones have no ID yet.
  std::map<std::string, std::vector<size_t>> uploads;  // the indices of items, by node ID
  std::map<size_t, BackupItem> replaced_images;        // the earlier versions, by the index of the new one

  // Whether the upload to that repository may skip no file as unchanged.
  bool reads_all_files(size_t index, const std::string& repository) const;
  // One of these two follows each upload. The first may add an item.
  void record_copy(size_t index, std::string repository, BackupCopy copy);
  void record_gap(size_t index, std::string error, bool is_node_down);
};

// `store` is null outside a swarm.
BackupPlan plan_backup(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                       const BackupManifest& previous);

}  // namespace panal
