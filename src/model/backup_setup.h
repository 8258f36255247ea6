// The request that sets up off-site backups, and its response. The JSON keys are frozen.
#pragma once
#include "model/backup_mount.h"
#include "model/backups_json.h"

namespace panal {

// Empty fields keep their values.
struct BackupSetup {
  BackupLocation location;  // With a key, the target's backups are continued.
  std::string keep, schedule, time_zone;
  std::string bind_mounts;  // "all" or "labeled"
  std::string consistency;  // "pause" or "live"
  bool includes_all = false;
  std::vector<std::string> included;  // They are added to BackupCoverage::included.
  bool lists_mounts = false;          // That takes up to 15 seconds.
};

struct BackupSetupResult {
  std::string key;  // only for the first target
  std::vector<std::string> warnings, uncovered;
  std::vector<BackupMount> mounts;
};

template <class A>
void fields(A& a, BackupSetup& s) {
  fields(a, s.location);
  a.opt("Keep", s.keep);
  a.opt("Schedule", s.schedule);
  a.opt("TimeZone", s.time_zone);
  a.opt("BindMounts", s.bind_mounts);
  a.opt("Consistency", s.consistency);
  a.opt("AllMounts", s.includes_all);
  a.opt("Include", s.included);
  a.opt("ListMounts", s.lists_mounts);
}
template <class A>
void fields(A& a, BackupSetupResult& r) {
  a("Key", r.key);
  a("Warnings", r.warnings);
  a.opt("Uncovered", r.uncovered);
  a.opt("Mounts", r.mounts);
}

}  // namespace panal
