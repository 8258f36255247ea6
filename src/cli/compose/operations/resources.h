// Creates the networks and volumes of a project on a single daemon. An existing resource is replaced only if
// its config hash shows that its definition has changed, and never while a container runs on it that the
// command would not start again.
#pragma once
#include <set>

#include "cli/compose/operations/context.h"
#include "compose/project.h"

namespace panal::compose {

// What a command permits when it has to replace a network or volume.
struct ReplaceOptions {
  std::set<std::string> containers = {};  // the IDs of those that may be stopped
  client::StopOptions stop = {};
  bool deletes_data = false;  // Otherwise, a volume whose definition has changed is kept, with a warning.
};

struct EnsuredNetwork {
  std::string name;  // as the daemon reports it
  // The services whose containers a replacement has disconnected. The caller must recreate them, since their
  // addresses or aliases may have changed.
  std::set<std::string> disconnected = {};
};

// These create or replace the resource, or only check that an external one exists. Replacing a volume removes
// the project's containers that mount it.
Result<EnsuredNetwork> ensure_network(const Context& ctx, const Project& project, const YamlEntry& network,
                                      const ReplaceOptions& options);
Result<> ensure_volume(const Context& ctx, const Project& project, const YamlEntry& volume,
                       const ReplaceOptions& options);

}  // namespace panal::compose
