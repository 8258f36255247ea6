// Formats the headers of a pax archive as GNU tar does with --acls, --xattrs and --sparse, with numeric IDs.
// TarWriter cannot do this, because libarchive 3.6 truncates the long name of a sparse file.
#pragma once
#include <string>
#include <vector>

#include "base/tar_header.h"
#include "filetree/file_entry.h"
#include "unpack/volume/sparse_file.h"

namespace panal {

struct PaxMember {
  FileEntry entry;
  std::string link_to;          // If set, the member is a hard link to that path, and has no data.
  std::string group_name;       // Empty or kBackupMarker. It is not the name of the file's group.
  std::vector<FileRange> data;  // The runs of a regular file that are not holes.
  std::string comment;          // If set, it is the first record.
};

// Returns the blocks that precede the member's data. The caller appends the runs, and tar_padding().
std::string format_pax_header(const PaxMember& member);

}  // namespace panal
