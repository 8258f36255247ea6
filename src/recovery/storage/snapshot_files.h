// Finds and restores single files of the snapshots in a repository. Their paths are relative to the item.
#pragma once
#include "recovery/storage/repository.h"

namespace panal {

struct SnapshotFile {
  std::string snapshot, path;
  bool is_directory = false;
  int64_t size_bytes = 0;
  WallTime modified;
};

// Returns the files whose name or path has the text, whatever its case, and those below such directories. If
// it has the wildcards `*` or `?`, it must match a whole name.
Task<Result<std::vector<SnapshotFile>>> search_files(Repository& repository, std::set<std::string> snapshots,
                                                     std::string text);
// Returns the files at these paths, and those below them.
Task<Result<std::vector<SnapshotFile>>> find_files(Repository& repository, std::string snapshot,
                                                   std::set<std::string> paths);
// Restores files or trees below `dir`, with the directories above them. It ignores a path that is missing.
Task<Result<>> extract_paths(Repository& repository, std::string snapshot, std::set<std::string> paths,
                             std::string dir);
// Writes a file, or a directory as a tar archive that starts with the directory's own entry.
Task<Result<>> dump_path(Repository& repository, std::string snapshot, std::string path, Sink sink);

// Whether the error of a restore says that data at the target is corrupt, as opposed to out of reach.
bool reports_damage(std::string_view restic_error);
// Restores a snapshot with damaged files into the empty `dir`, and returns those. The caller must remove what
// was written of them. It fails if anything else goes wrong.
Task<Result<std::vector<std::string>>> extract_despite_damage(Repository& repository, std::string snapshot,
                                                              std::string dir);

}  // namespace panal
