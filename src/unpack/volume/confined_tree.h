// Reads and changes the files below one directory. It resolves a path one name at a time, never follows a
// symlink and opens only directories and regular files, so no path or file can lead outside the directory.
//
// Every change is idempotent, which lets a journal replay it.
#pragma once
#include <string>

#include "base/fd.h"
#include "filetree/file_entry.h"
#include "unpack/volume/owner_map.h"

namespace panal {

class ConfinedTree {
 public:
  // set_metadata() translates user and group IDs with `owners`.
  static Result<ConfinedTree> open(const std::string& path, OwnerMap owners = OwnerMap());
  int root() const { return root_.get(); }

  // `flags` is O_RDONLY, O_WRONLY or O_RDWR.
  Result<Fd> open_file(const std::string& path, int flags);
  // Creates a hard link to a regular file, as `name` in a directory outside the tree. The staging area uses
  // it to keep a renamed file while its old name is replaced.
  Result<> link_out(const std::string& path, int dir, const std::string& name);

  // Removes a file or a whole directory, if it exists.
  Result<> remove(const std::string& path);
  // Creates the missing directories above `path`, owned by the containers' root user.
  Result<> make_parents(const std::string& path);

  // These replace whatever is at the path. Only make_directory() keeps an existing directory.
  Result<> make_directory(const std::string& path);
  Result<Fd> create_file(const std::string& path);
  // Creates a symlink, a FIFO, a socket or a device with its metadata.
  Result<> create_special(const FileEntry& entry);
  Result<> link(const std::string& target, const std::string& path);
  // Moves `name` from a directory outside the tree. It does nothing if that name no longer exists.
  Result<> move_in(int dir, const std::string& name, const std::string& path);

  // Sets the owner, mode, attributes and times of an existing entry of the same type.
  Result<> set_metadata(FileEntry entry);
  Result<> set_times(const FileEntry& entry);
  // Gives the path the label of `name` in a directory outside the tree, if that has one.
  Result<> copy_selinux_label(int dir, const std::string& name, const std::string& path);
  // Syncs the whole file system, which is much faster than syncing many files.
  Result<> sync();

 private:
  // A name in its parent directory. The descriptor is valid until the next call of locate().
  struct Location {
    int dir = -1;
    std::string name;
    // Returns the type bits of the mode, or 0 if the name does not exist.
    uint32_t type() const;
  };
  ConfinedTree(Fd root, OwnerMap owners) : root_(std::move(root)), owners_(std::move(owners)) {}
  // Opens the parent directory of `path`, or reuses it from the previous call. The last name need not exist.
  Result<Location> locate(const std::string& path);
  Result<Location> locate_regular(const std::string& path);
  // Removes what is at `path`, and returns its location.
  Result<Location> vacate(const std::string& path);

  Fd root_;
  OwnerMap owners_;
  Fd parent_;  // Of the path that was last located.
  std::string parent_path_;
};

}  // namespace panal
