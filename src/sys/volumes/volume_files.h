// Reads the live files of a volume, which an untrusted process may be changing, and its manifests. All calls
// block.
#pragma once
#include "base/fd.h"
#include "filetree/tree_scanner.h"

namespace panal {

inline constexpr ErrorReason kFileIsLeased{"a process has a write lease on the file"};

Result<> scan_directory(const std::string& path, const EntryVisitor& visit);
// Opens a regular file that a scan has found, with the access mode in `flags`. It fails with kNotFound if the
// name now refers to something else, and with kFileIsLeased instead of waiting for a lease (F_SETLEASE).
Result<Fd> open_scanned_file(const FileEntry& entry, int dir, const std::string& name, int flags);

Result<> for_each_entry(const Fd& manifest, const std::function<Result<>(const FileEntry&)>& visit);

}  // namespace panal
