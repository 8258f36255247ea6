// A model of a backup target, on which the real plans of a backup and its expiry are carried out.
#pragma once
#include "sim/backups/site.h"

namespace panal::backup_sim {

struct StoredBackup {
  BackupSummary summary;
  BackupManifest manifest;
  Store store;
  // What each running task had, if this backup has copied it.
  std::map<SlotMount, Content> slots;
};

class Target {
 public:
  // Returns whether all uploads and the index have found room.
  bool back_up(Site& site);
  // Does what `backup rm` does.
  Result<> remove(const Site& site, const BackupRemoval& removal);
  std::vector<BackupSummary> list(const Site& site) const;
  // Returns null if the site has none.
  const StoredBackup* newest(const Site& site) const;
  // Returns null if the site has fewer than two.
  const StoredBackup* pick_older(const Site& site) const;
  Content content_of(const BackupItem& item) const;
  size_t used() const { return copies_.size() + backups_.size(); }

  // Checks that every backup has its copies, and that the site's newest one has all that was promised.
  void check(Site& site) const;

  size_t capacity = SIZE_MAX;  // in snapshots
  double failure_rate = 0;

 private:
  struct Copy {
    std::string repository, writer;
    Content content;
    WallTime time;
  };
  bool upload(Site& site, BackupPlan& plan, size_t index);
  void compare_contents(Site& site, const BackupManifest& previous, BackupManifest& manifest) const;
  void check_reports(Site& site, const BackupManifest& manifest) const;
  void store_backup(Site& site, const BackupManifest& previous, BackupManifest manifest);
  void delete_backups(const Site& site, const std::vector<std::string>& ids);

  std::list<StoredBackup> backups_;
  std::map<std::string, Copy> copies_;  // by snapshot ID
};

}  // namespace panal::backup_sim
