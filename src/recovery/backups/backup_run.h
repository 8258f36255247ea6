// Takes one backup: it asks the nodes what they have, lets each upload its own items, and then writes the
// index entry. Nothing refers to the uploads before that, so it can be interrupted at any point.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

struct BackupOutcome {
  Result<BackupManifest> manifest;
  std::set<std::string> full_repositories;  // An upload to them has found the target full.
  std::set<std::string> busy_repositories;  // Their node has not reported back, and may still be uploading.
  bool has_lost_copies = false;             // The target lacks a copy that the previous backup lists.
};

struct BackupOrder {
  bool is_manual = false;
  std::vector<BackupSummary> backups;  // at the target
  std::vector<ItemDecision> decisions;
  // Their items move to new ones, because restic does not write again what it lists.
  std::vector<std::string> damaged_repositories;
};

Task<BackupOutcome> take_backup(const BackupContext& context, BackupSettings settings, BackupArchive& archive,
                                BackupOrder order, ReportActivity report);

}  // namespace panal
