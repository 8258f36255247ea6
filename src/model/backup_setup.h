// The request that sets up off-site backups, and its response. The JSON keys are frozen.
#pragma once
#include "model/backups_json.h"

namespace panal {

// Empty fields keep their values.
struct BackupSetup {
  BackupLocation location;  // With a key, the target's backups are continued.
  std::string keep, schedule, time_zone;
  std::string bind_mounts;  // "all" or "labeled"
  std::string consistency;  // "pause" or "live"
};

struct BackupSetupResult {
  std::string key;  // only for the first target
  std::vector<std::string> warnings, uncovered;
};

template <class A>
void fields(A& a, BackupSetup& s) {
  fields(a, s.location);
  a.opt("Keep", s.keep);
  a.opt("Schedule", s.schedule);
  a.opt("TimeZone", s.time_zone);
  a.opt("BindMounts", s.bind_mounts);
  a.opt("Consistency", s.consistency);
}
template <class A>
void fields(A& a, BackupSetupResult& r) {
  a("Key", r.key);
  a("Warnings", r.warnings);
  a.opt("Uncovered", r.uncovered);
}

}  // namespace panal
