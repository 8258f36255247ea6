#include "swarm/control/swarm_settings.h"

#include <algorithm>

#include "container/logs/log_drivers.h"
#include "swarm/policy/manager_count.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/transport_switch.h"

namespace panal::control {

static constexpr Duration kMaxHeartbeatPeriod = 24h;
static constexpr Duration kMinCertificateExpiry = 1h;

Result<> normalize_swarm_settings(ClusterSettings& settings) {
  const ClusterSettings defaults;
  if (settings.name.empty()) settings.name = defaults.name;
  if (settings.heartbeat_ns == 0) settings.heartbeat_ns = defaults.heartbeat_ns;
  if (settings.cert_expiry_ns == 0) settings.cert_expiry_ns = defaults.cert_expiry_ns;
  if (settings.log_driver == LogDriver{}) settings.log_driver.reset();

  // The plan is discarded. Building it validates the driver and its options.
  if (settings.log_driver) TRYV(make_log_plan({settings.log_driver->name, settings.log_driver->options}));
  if (settings.heartbeat_ns < 0 || Duration(settings.heartbeat_ns) > kMaxHeartbeatPeriod)
    return invalid_argument("heartbeat period must be between 0 and 24 hours");
  if (Duration(settings.cert_expiry_ns) < kMinCertificateExpiry)
    return invalid_argument("minimum certificate expiry time is: 1h0m0s");
  if (const auto managers = desired_manager_count(settings.labels); !managers)
    return invalid_argument(managers.error().message);
  return {};
}

SwarmUpdate unchanged_swarm(const Store& store) {
  return {.version = store.cluster.meta.version,
          .settings = store.cluster,
          .autolock = !store.cluster.unlock_key.empty()};
}

Result<Command> update_swarm(const Context& context, SwarmUpdate update) {
  ClusterSettings& settings = update.settings;
  // Older releases accepted any value, which must not block other changes.
  if (settings.labels != context.store.cluster.labels) TRYV(check_volume_affinity(settings.labels));

  // The stored unlock key is what turns autolock on. An existing key is kept unless it is rotated.
  if (!update.autolock) {
    settings.unlock_key.clear();
  } else if (update.rotate_unlock_key || settings.unlock_key.empty()) {
    settings.unlock_key = update.spare_unlock_key;
  }

  if (update.apply_ca_config) TRYV(update.apply_ca_config(settings));
  // A client that omits the rotation counter must not reset it.
  settings.force_rotate = std::max(settings.force_rotate, context.store.cluster.force_rotate);

  if (update.transport) {
    TRY(settings.transport, request_transport(context.store, *update.transport));
  }

  // A join token contains one of these secrets, so a new secret invalidates the old token.
  if (update.rotate_worker_token) settings.worker_secret = context.entropy.swarm_id();
  if (update.rotate_manager_token) settings.manager_secret = context.entropy.swarm_id();
  return replacement(context, Kind::kCluster, std::move(settings), update.version);
}

}  // namespace panal::control
