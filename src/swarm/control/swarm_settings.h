// Validates and updates the settings of the swarm itself, including its join tokens and its unlock key.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Replaces zero values with their defaults, and validates the result. A new swarm needs only this step.
Result<> normalize_swarm_settings(ClusterSettings& settings);

struct SwarmUpdate {
  uint64_t version = 0;      // of the settings, as the client read them
  ClusterSettings settings;  // the stored settings with the request merged in, normalized
  bool autolock = false;
  std::string spare_unlock_key = {};  // used if autolock is being enabled, or the key rotates
  bool rotate_unlock_key = false;
  bool rotate_worker_token = false;
  bool rotate_manager_token = false;
  std::optional<TransportKind> transport = std::nullopt;  // starts a switch if it differs
  // Applies the requested CA configuration, which may start a root rotation. It may be unset.
  std::function<Result<>(ClusterSettings&)> apply_ca_config = nullptr;
};
// Returns an update that changes nothing, for the caller to modify.
SwarmUpdate unchanged_swarm(const Store& store);
Result<Command> update_swarm(const Context& context, SwarmUpdate update);

}  // namespace panal::control
