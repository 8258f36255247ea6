#include "cli/backup/list.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/backup/selection.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "client/backups.h"

namespace panal::cli {

static std::string describe_backup_expiry(const BackupSummary& backup) {
  std::string time = backup.expires == WallTime{} ? "" : format_local_rfc3339(backup.expires);
  const int64_t count = backup.expires_after_count;
  if (count == 0) return time;
  const char* noun = count == 1 ? "backup" : "backups";
  return time.empty() ? fmt::format("after {} more {}", count, noun)
                      : fmt::format("{}, or after {} more manual {}", time, count, noun);
}

Result<int> list_offsite_backups(Session& session) {
  TRY(const BackupLocation location, location_from(session));
  TRY(const auto backups, client::BackupApi(session.client).list(location));
  std::vector<JsonObject> rows;
  rows.reserve(backups.size());
  for (const BackupSummary& backup : backups)
    rows.push_back(
        {{"CreatedAt", format_local_rfc3339(backup.time)},
         {"Expires", describe_backup_expiry(backup)},
         {"ExpiresAfter", backup.expires_after_count == 0 ? "" : std::to_string(backup.expires_after_count)},
         {"ExpiresAt", backup.expires == WallTime{} ? "" : format_local_rfc3339(backup.expires)},
         {"ID", backup.id},
         {"Items", std::to_string(backup.item_count)},
         {"Size", format_size(static_cast<double>(backup.size_bytes), /*digits=*/3)},
         {"State", backup.is_damaged    ? "damaged"
                   : backup.is_complete ? "complete"
                                        : "partial"},
         {"Writer", backup.writer + (backup.is_foreign ? " (another swarm)" : "")}});
  const ListSpec list_spec{.go_type = "*backup.backupContext",
                           .columns = {{"ID", "ID"},
                                       {"CREATED AT", "CreatedAt"},
                                       {"STATE", "State"},
                                       {"ITEMS", "Items"},
                                       {"SIZE", "Size"},
                                       {"WRITER", "Writer"},
                                       {"EXPIRES", "Expires"}},
                           .extra_columns = {{"EXPIRES AFTER", "ExpiresAfter"}, {"EXPIRES AT", "ExpiresAt"}}};
  return print_list(session, list_spec, rows);
}

static void print_damaged_copies(Session& session, const BackupManifest& manifest) {
  // A worker has no status, and can still show the backups at a target.
  const BackupStatus status = client::BackupApi(session.client).status().value_or(BackupStatus{});
  for (const DamagedCopies& copies : status.state.damaged_copies)
    for (const BackupItem& item : manifest.items)
      if (item.repository == copies.repository &&
          std::ranges::count(copies.snapshots, item.copy.snapshot.substr(0, kShortSnapshotIdLength)) > 0)
        print_error("Damaged: " + escape_control_characters(item.description() + " on " + item.node));
}

Result<int> show_backup(Session& session) {
  TRY(const BackupSelection selection, selection_from(session));
  TRY(const BackupManifest manifest, client::BackupApi(session.client).show(selection));
  std::vector<JsonObject> rows;
  rows.reserve(manifest.items.size());
  for (const BackupItem& item : manifest.items)
    rows.push_back(
        {{"CopiedAt", item.copy.snapshot.empty() ? "no copy" : format_local_rfc3339(item.copy.time)},
         {"ID", item.id},
         {"Kind", name_of(item.kind)},
         {"Name", item.name.substr(0, item.name.find("@sha256:"))},
         {"Node", item.node},
         {"Repository", item.repository},
         {"Size", format_size(static_cast<double>(item.copy.size_bytes), /*digits=*/3)},
         {"Snapshot", item.copy.snapshot.substr(0, kShortSnapshotIdLength)},
         {"Vanished", name_of(item.loss)}});
  const ListSpec list_spec{.go_type = "*backup.itemContext",
                           .columns = {{"KIND", "Kind"},
                                       {"NAME", "Name"},
                                       {"NODE", "Node"},
                                       {"COPIED AT", "CopiedAt"},
                                       {"SIZE", "Size"},
                                       {"ID", "ID"},
                                       {"VANISHED", "Vanished"}},
                           .extra_columns = {{"REPOSITORY", "Repository"}, {"SNAPSHOT", "Snapshot"}},
                           .quiet_field = "Name"};
  TRYV(print_list(session, list_spec, rows));
  print_damaged_copies(session, manifest);
  for (const BackupGap& gap : manifest.gaps)
    print_error("Missing: " + escape_control_characters(gap.message));
  for (const std::string& text : manifest.uncovered)
    print_error("Not covered: " + escape_control_characters(text));
  return 0;
}

}  // namespace panal::cli
