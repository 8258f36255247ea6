// The source files of a project as a backup has found them in its directory, with their owners and modes.
// They are kept in the project's store, which the backup uploads. Later releases must keep reading them.
#pragma once
#include "project/state/store.h"

namespace panal::project {

struct DirectoryCopy {
  std::string release = {};  // the digest of the release that was current
  std::string directory = {}, root = {};
  FileVersions files = {};
  std::map<std::string, FileAccess> access = {};  // of the files, and of the directories above them
};

// Returns an empty value if nothing is stored.
Result<DirectoryCopy> read_directory_copy(const Disk& disk, const Store& store);
// Reads the bytes that the store lacks from the files' paths.
Result<> write_directory_copy(Disk& disk, const Store& store, const DirectoryCopy& copy);
// Returns the bytes of a version that a release or the copy has.
std::optional<ByteSource> find_stored_file(const Disk& disk, const Store& store, const std::string& version);

}  // namespace panal::project
