// Converts between the entries of a volume and those of libarchive. ACLs become the pax records that GNU tar
// reads with --acls, and always have numeric IDs.
#pragma once
#include "filetree/file_entry.h"
#include "unpack/tar_writer.h"

namespace panal {

// Names start with "./", as in an archive from `tar -C DIR .`.
std::string tar_member_name(const std::string& path);
EntryHandle to_tar_entry(const FileEntry& entry);

// Returns a path in the volume, or kInvalid if the name is missing or leads outside.
Result<std::string> path_of_tar_member(const char* name);
// The entry must not be a hard link. Whatever a volume cannot hold is kInvalid.
Result<FileEntry> from_tar_entry(archive_entry* member);

}  // namespace panal
