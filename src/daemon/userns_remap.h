// Implements the userns-remap setting: builds the ID mapping from /etc/subuid and /etc/subgid.
#pragma once
#include "daemon/config/options.h"
#include "model/id_map.h"

namespace panal {

// Returns an empty mapping if remapping is off or names the user root. With the setting "default", it creates
// the user dockremap and its subordinate IDs on the host if that user is missing.
Result<IdMap> load_userns_remap(const DaemonOptions& options);
// Creates the directory through which the runtime, running as the remapped root, reaches the containers' root
// file systems. The data root must stay closed to that user. Its files have unmapped owners, so a setuid
// program that a container created would run as the host's root.
Result<> make_mapped_roots(const std::string& dir, const IdMap& ids);

}  // namespace panal
