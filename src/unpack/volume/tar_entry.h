// Converts the members of a tar archive, as libarchive reads them, into the entries of a volume.
#pragma once
#include <archive_entry.h>

#include "filetree/file_entry.h"

namespace panal {

// Returns a path in the volume, or kInvalid if the name is missing or leads outside.
Result<std::string> path_of_tar_member(const char* name);
// The entry must not be a hard link. Whatever a volume cannot hold is kInvalid.
Result<FileEntry> from_tar_entry(archive_entry* member);

}  // namespace panal
