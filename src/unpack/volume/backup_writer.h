// Writes a version of a volume as a pax archive that is compressed with zstd. GNU tar can extract it, and
// backup_format.h describes its checksums.
#pragma once
#include "io/volume_streams.h"
#include "unpack/volume/tree_version.h"

namespace panal {

Result<BackupResult> write_backup(TreeVersion& version, int output, const std::string& label = "");

}  // namespace panal
