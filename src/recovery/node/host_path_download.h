// Restores a bind mount. It never replaces a file.
#pragma once
#include "engine/containers/host_mounts.h"
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// A restore gives the parents that it creates these owners and modes. An empty path has none.
std::vector<ParentDirectory> describe_parents(HostFiles& files, std::string path);
// `kept` are relative to `dir`. Empty directories do not count, because the start of a container creates
// them. It fails if a directory that exists cannot be read.
Result<bool> has_other_files(HostFiles& files, const std::string& dir, const std::vector<std::string>& kept);

// Returns a warning, or an empty string.
Task<Result<std::string>> download_host_path(const BackupEngine& engine, const NodeRequest& request,
                                             Repository& repository);

}  // namespace panal
