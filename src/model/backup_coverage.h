// Which mounts the backups include. The JSON keys are frozen.
#pragma once

namespace panal {

struct BackupCoverage {
  bool includes_binds = false;  // all writable bind mounts
};

// Its members belong to the object that has it.
template <class A>
void fields(A& a, BackupCoverage& coverage) {
  a.opt("AllBindMounts", coverage.includes_binds);
}

}  // namespace panal
