// Decides whether the backups cover a bind mount, a volume that binds a directory, or an anonymous volume.
// Named volumes need no decision. It does no I/O.
#pragma once
#include "model/backup_coverage.h"

namespace panal {

inline constexpr int64_t kLargeMountBytes = 50'000'000'000;

enum class MountPlace {
  kUserPath,
  kAnonymousVolume,  // of a container that a restore creates again
  kTemporaryVolume,  // any other anonymous one
  kOperatingSystem,  // A new machine has its own files there.
  kHostFacility,     // the host's sockets and kernel modules
  kSystemPath,       // It has no files of the user's, or would give restic the swarm's keys.
  kAboveDataRoot,
  kAboveTarget,  // or the target itself
  kInTarget
};

struct ReservedPaths {
  std::string data_root, exec_root;
  std::vector<std::string> targets;  // a directory target, and its real path

  MountPlace locate(const std::string& path) const;
  // Whether the path is in a directory that `panal deploy` has created for a project. Those have users'
  // files.
  bool is_in_project(const std::string& path) const { return path.starts_with(data_root + "/projects/"); }
};

struct MountFacts {
  MountPlace place = MountPlace::kUserPath;
  bool has_container = false, is_writable = false;
  bool is_labeled = false;     // panal.backup.binds lists it or has listed it, or a deployment has sent it.
  bool is_included = false;    // See BackupCoverage::included.
  bool was_covered = false;    // at an earlier inventory
  bool is_skipped = false;     // by the labels of all its containers
  bool is_restricted = false;  // Only users with the role deploy mount it, and only for reading.
  bool is_share = false, is_large = false;
};

enum class MountCoverage {
  kCovered,  // A label may still skip it.
  kSystemPath,
  kAboveDataRoot,
  kHasBackups,
  kTemporary,
  kNotSelected,
  kNoContainer,
  kSkipped,
  kOperatingSystem,
  kRestricted,
  kShare,
  kLarge
};

MountCoverage decide_coverage(const MountFacts& mount, const BackupCoverage& settings);
// Whether `is_share` and `is_large` have a say, so that the mount must be measured first.
bool depends_on_size(MountFacts mount, const BackupCoverage& settings);
// Says why the mount of that name is left out, and how to include it.
std::string explain_coverage(MountCoverage coverage, const MountFacts& mount, const std::string& name);

}  // namespace panal
