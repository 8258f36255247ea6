// Lists the mounts of this node's containers on which recovery/node/coverage.h decides.
#pragma once
#include "recovery/node/coverage.h"
#include "recovery/node/mount_users.h"

namespace panal {

struct MountCandidate {
  BackupItem item;
  std::string description;  // with one of its containers
  MountFacts facts;
  bool is_reported = false;  // The status lists it if it is left out.
};

struct MountSelection {
  std::map<std::string, MountCandidate> mounts;  // by the name of the item
  std::set<std::string> uncovered;               // lines about labels and about files outside the mounts
};

// The facts are only those that the containers' records show.
MountSelection select_mounts(const BackupEngine& engine, const MountUsers& users,
                             const ReservedPaths& reserved, const BackupCoverage& settings);

}  // namespace panal
