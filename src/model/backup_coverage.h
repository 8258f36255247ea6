// Which mounts the backups include. The JSON keys are frozen.
#pragma once
#include <string>
#include <vector>

namespace panal {

struct BackupCoverage {
  bool includes_binds = false;        // all writable bind mounts, whatever their size
  bool includes_all = false;          // every mount with a user's files; see recovery/node/coverage.h
  std::vector<std::string> included;  // host paths and volumes that an admin has named, on any node
};

// Its members belong to the object that has it.
template <class A>
void fields(A& a, BackupCoverage& coverage) {
  a.opt("AllBindMounts", coverage.includes_binds);
  a.opt("AllMounts", coverage.includes_all);
  a.opt("IncludedMounts", coverage.included);
}

}  // namespace panal
