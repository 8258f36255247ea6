#include "agent/volumes/backup_files.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

struct BackupDirectory {
  BackupDirectory() {
    volume.meta.id = "0123456789";
    volume.meta.created = now - 48h;
    volume.name = "db";
  }
  void add(const std::string& name, const std::string& volume_id, uint64_t number,
           const std::string& branch = "a") {
    const BackupLabel label{.volume_id = volume_id,
                            .version = {.snapshot = {1, number}, .lineage = {{branch}}}};
    files.push_back({name, decode_backup_label(volume_id.empty() ? "" : encode_backup_label(label))});
  }

  const WallTime now = parse_rfc3339("2026-12-18T10:02:03Z").value_or(WallTime{});
  const RetentionRule daily{"daily", 24h, 2};
  const DataVersion latest{.snapshot = {1, 20}, .lineage = {{"a"}, {"b", {1, 10}}}};
  ClusterVolume volume;
  std::vector<BackupFile> files;
};

TEST_CASE_FIXTURE(BackupDirectory,
                  "volume backups: a rule expires only what this volume has written for it") {
  add("db-daily-20261218-0000.tar.zst", volume.meta.id, 20, "b");
  add("db-daily-20261215-0000-01234567.tar.zst", volume.meta.id, 1);
  add("db-daily-20261217-0000.tar.zst", volume.meta.id, 9);
  add("db-weekly-20200101-0000.tar.zst", volume.meta.id, 1);
  add("db2-daily-20200101-0000.tar.zst", volume.meta.id, 1);
  add("db-daily-notes.txt", volume.meta.id, 1);
  add("db-daily-20261215-0000.tar.zst", "namesake", 1);
  add("db-daily-20261201-0000.tar.zst", "", 0);
  // The disk was restored after this one, so it has writes that the volume lacks.
  add("db-daily-20261216-0000.tar.zst", volume.meta.id, 15);
  CHECK(expired_backups(files, volume, latest, daily) ==
        std::vector<std::string>{"db-daily-20261215-0000-01234567.tar.zst"});
}

TEST_CASE_FIXTURE(BackupDirectory, "volume backups: a namesake's file neither counts nor is replaced") {
  const std::string stem = backup_stem("db", daily, now);
  CHECK(unused_backup_name(files, stem, volume.meta.id) == "db-daily-20261218-0000.tar.zst");
  add("db-daily-20261217-0000.tar.zst", "", 0);  // This volume may have written it before an upgrade.
  CHECK_FALSE(newest_backup_of_namesake(files, volume));
  add("db-daily-20261218-0000.tar.zst", "namesake", 1);
  add("db-weekly-20261210-0000.tar.zst", "", 0);
  CHECK(unused_backup_name(files, stem, volume.meta.id) == "db-daily-20261218-0000-01234567.tar.zst");
  CHECK(newest_backup_of_namesake(files, volume) == &files[1]);
  files[1].label.time = now;  // A later volume is no predecessor.
  CHECK(newest_backup_of_namesake(files, volume) == &files[2]);
}

}  // namespace
}  // namespace panal
