// Restores a bind mount in its own directory, where it never replaces a file. replacement.h does that.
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

// Returns a warning, or an empty string. The data must not land on the root disk only because a link or a
// disk is still missing.
Result<std::string> check_place(HostFiles& files, const BackupItem& item);
// Creates what is missing of a bind mount, apart from a file itself. Returns its path without symbolic links.
Result<std::string> create_host_path(HostFiles& files, const BackupItem& item);
// Fails if a running container mounts the volume or the path, because it would go on with the previous data.
Result<> check_is_not_in_use(const BackupEngine& engine, const BackupItem& item);

// Call MountUsers::check_stays_in_grant() and check_place() first.
Task<Result<>> download_host_path(const BackupEngine& engine, const NodeRequest& request,
                                  Repository& repository);

}  // namespace panal
