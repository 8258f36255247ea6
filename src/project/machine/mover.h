// Copies and moves the data of mounts within one machine. All paths are absolute.
#pragma once
#include "model/data_names.h"
#include "project/machine/disk.h"

namespace panal::project {

struct Place {
  std::string path = {};  // without links
  std::string top = {};   // the highest directory to which a rename can take what the path has
  bool is_share = false;  // The other members are then unset.
  bool has_reflinks = false;
  uint64_t free_bytes = 0;  // that a copy may use
};

struct CopyJob {
  std::string source = {};                 // a directory or a regular file, without links
  std::string directory = {};              // It gets the copy as `data`, and the mover's own records.
  std::vector<std::string> excluded = {};  // relative to the source

  std::string data() const { return directory + "/data"; }
};

class DataMover {
 public:
  virtual ~DataMover() = default;

  // It does not wait for a share. Fails with kNotFound if nothing is at the path.
  virtual Result<Place> locate(const std::string& path) const = 0;
  // Returns the paths below the directory at which another file system, subvolume or mount begins, if it can
  // name them without a walk. A walk shows the others by their device.
  virtual std::vector<std::string> list_mount_points(const std::string& directory) const = 0;

  // Creates the copy, or updates it, also after an interruption or a power cut. It is on the disk when this
  // returns, and equals the source if nothing has written to that meanwhile. `progress` gets the total size
  // of the files that it has passed.
  virtual Result<> copy(const CopyJob& job, const std::function<void(uint64_t bytes)>& progress) = 0;
  // Renames a file, or the entries of a directory. It creates `to`, which gets the directory's owner, mode
  // and attributes. It replaces nothing and follows no link, and the `kept` paths stay. The result is on the
  // disk when this returns. Repeating it finishes an interrupted move, and changes nothing otherwise.
  virtual Result<> move(const std::string& from, const std::string& to,
                        const std::vector<std::string>& kept) = 0;
  // Removes the directory of a copy, and follows no link. An absent one is no error.
  virtual Result<> discard(const std::string& directory) = 0;
};

}  // namespace panal::project
