// Which mounts the backups include. The JSON keys are frozen.
#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace panal {

// The first release that knows `includes_all` and `included`.
inline constexpr std::array<int64_t, 3> kAllMountsRelease = {0, 20, 0};

struct BackupCoverage {
  bool includes_binds = false;        // all writable bind mounts, whatever their size
  bool includes_all = false;          // every mount with a user's files; see recovery/node/coverage.h
  std::vector<std::string> included;  // host paths and volumes that an admin has named, on any node

  // An older node ignores these settings.
  bool needs_all_mounts_release() const { return includes_all || !included.empty(); }
};

// Its members belong to the object that has it.
template <class A>
void fields(A& a, BackupCoverage& coverage) {
  a.opt("AllBindMounts", coverage.includes_binds);
  a.opt("AllMounts", coverage.includes_all);
  a.opt("IncludedMounts", coverage.included);
}

}  // namespace panal
