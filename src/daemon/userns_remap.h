// userns-remap: from the setting and the host's files to a map.
#pragma once
#include "daemon/config/options.h"
#include "model/id_map.h"

namespace panal {

/// Empty: containers' users are the host's.
Result<IdMap> load_userns_remap(const DaemonOptions& options);
/// The folder in which the runtime, as a mapped root, finds containers' roots. Not a way into the data root:
/// files lie there with the owners they have inside, so a set-user-id program made by a container's root
/// would be the host's root for whoever reaches it.
Result<> make_mapped_roots(const std::string& dir, const IdMap& ids);

}  // namespace panal
