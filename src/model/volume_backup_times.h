// The time of each cluster volume's copy in the newest off-site backup, so that its status does not have to
// read the target. The keys are frozen.
#pragma once
#include "model/backups.h"

namespace panal {

struct VolumeBackupTimes {
  static constexpr const char* kObjectId = "backup-volumes";
  std::map<std::string, std::string> copies;  // in RFC 3339, by the volume's name

  static VolumeBackupTimes of(const BackupManifest& manifest) {
    VolumeBackupTimes times;
    for (const BackupItem& item : manifest.items)
      if (item.kind == BackupKind::kClusterVolume && !item.has_vanished() && !item.copy.snapshot.empty())
        times.copies[item.name] = rfc3339(item.copy.time);
    return times;
  }
};

template <class A>
void fields(A& a, VolumeBackupTimes& times) {
  a("Copies", times.copies);
}

}  // namespace panal
