// Reads a backup, or any tar archive in one of Docker's compressions, from a descriptor. It rejects an
// archive that is empty, truncated, damaged or an image, and verifies each file of a backup by SHA-256.
#pragma once
#include "io/volume_streams.h"
#include "unpack/archive_input.h"
#include "unpack/volume/tree_builder.h"

namespace panal {

// Adds the archive's members to `builder`, which the caller then finishes. If `builder` is null, it only
// verifies the archive.
Result<BackupResult> read_backup(ArchiveInput& input, TreeBuilder* builder);
// Reads only the start of the archive. The label is empty if the input has none, or is no archive.
std::string read_backup_label(ArchiveInput& input);

}  // namespace panal
