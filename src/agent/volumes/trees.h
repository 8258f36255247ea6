// Gives another program the files of `panal` volumes as plain directories, and takes them back. Off-site
// backups use it for restic. It works only on this node's copies.
#pragma once
#include <list>

#include "agent/volumes/access.h"
#include "agent/volumes/restores.h"
#include "agent/volumes/sender.h"

namespace panal {

// A copy that this node could export.
struct ExportableVolume {
  std::string name;
  Labels labels, options;
  bool is_primary = false;
  WallTime time;  // A replica has every write before this time.
  WallTime created;
  bool is_unlisted = false;  // No swarm has assigned it.
};

struct ExportedVolume {
  std::string name;
  std::string dir, live_dir;  // They are equal in a pool without snapshots.
  WallTime time;              // `dir` has every write before this time.
};

class VolumeTrees {
 public:
  using Reader = std::function<Task<void>(std::vector<ExportedVolume>)>;
  // Gets the manifest of the snapshot that a directory is cloned from. The file lasts until it returns.
  using ManifestVisitor = std::function<Task<Result<>>(std::string volume, std::string path)>;
  using Writer = std::function<Task<Result<>>(std::string volume, std::string dir)>;

  VolumeTrees(const VolumeContext& context, VolumeAccess& access, VolumeSnapshots& snapshots,
              VolumeSender& sender, VolumeRestores& restores)
      : context_(context), access_(access), snapshots_(snapshots), sender_(sender), restores_(restores) {}

  std::vector<ExportableVolume> list() const;
  bool has_snapshots() const { return snapshots_.check_supported().has_value(); }
  // A primary passes the volume's whole group at one instant, and a replica the data that a failover would
  // start with. The directories last until `reader` returns.
  Task<Result<>> read(std::string name, ManifestVisitor visit_manifest, Reader reader);
  // Creates the volumes that are missing, and replaces their data with what `writer` puts in empty
  // directories. They must be of one group. Returns the name under which the previous data is kept, which is
  // empty if there was none.
  Task<Result<std::string>> replace(std::vector<ExportableVolume> volumes, int64_t size_bytes, Writer writer);
  // Returns the name of the first snapshot in which replace() has kept a volume's data since then, if any.
  std::string find_replaced_data(const std::string& name, WallTime since) const;
  bool has_snapshot(const std::string& name, const std::string& snapshot) const;
  // Gives a volume the data of the snapshot, or else that of `dir`, or else none. Returns the same as
  // replace().
  Task<Result<std::string>> revert(std::string name, std::string snapshot, std::string dir);
  // Lets `writer` change the live files on the primary.
  Task<Result<>> write(std::string name, Writer writer);

 private:
  struct Source;
  Task<Result<>> pin_group(CopyPtr copy, std::list<Source>& sources);
  Task<Result<>> pin_replica(CopyPtr copy, std::list<Source>& sources);
  Task<Result<std::vector<ExportedVolume>>> clone(CopyPtr copy, ManifestVisitor visit_manifest);
  Task<void> remove_clones();
  Task<void> discard_saved_data(CopyPtr copy, std::string name);

  const VolumeContext& context_;
  VolumeAccess& access_;
  VolumeSnapshots& snapshots_;
  VolumeSender& sender_;
  VolumeRestores& restores_;
  AsyncMutex clones_mutex_;
};

}  // namespace panal
