// Orders the bind mounts of one node that have the same files. It does no I/O.
#pragma once
#include "model/backups.h"

namespace panal {

// Whether `outer` brings the files of `inner`, which thus comes afterwards: it is the same directory under
// another name, or has a newer copy of them.
bool covers(const BackupItem& outer, const BackupItem& inner);
// Returns the path of `inner` relative to `outer` if it is to be restored first, and otherwise an empty
// string. Its own copy may be the only consistent one.
std::string nested_path(const BackupItem& inner, const BackupItem& outer);

}  // namespace panal
