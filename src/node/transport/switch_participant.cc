#include "node/transport/switch_participant.h"

namespace panal {

static constexpr Duration kPathCheckInterval = 500ms;

// The generation identifies the current phase of the switch. A checking phase starts check_paths() once,
// which records its completion. Any other phase is recorded here as soon as is_complete() holds.
void SwitchParticipant::reconcile(const TransportSettings& settings, DeviceState device) {
  if (!settings.is_switching() || progress_.completed_generation == settings.generation) return;

  const bool can_check = settings.phase == TransportPhase::kCheckingPlain ||
                         (settings.phase == TransportPhase::kCheckingTunnel && device == DeviceState::kOpen);
  if (can_check) {
    if (std::exchange(progress_.checking_generation, settings.generation) != settings.generation)
      checks_.spawn(check_paths(settings));
  } else if (is_complete(settings, device)) {
    progress_.completed_generation = settings.generation;
    progress_.unreachable_nodes.clear();
  }
}

// Returns true if this node may report the current phase without checking its paths. A node whose device has
// failed reports the phase together with the error, and the leader abandons the switch.
bool SwitchParticipant::is_complete(const TransportSettings& settings, DeviceState device) const {
  if (settings.phase == TransportPhase::kOpeningTunnel) return device != DeviceState::kClosed;
  // With an open device, check_paths() completes this phase instead.
  if (settings.phase == TransportPhase::kCheckingTunnel) return device == DeviceState::kFailed;
  // The remaining phases move the traffic, so they are complete once the kernel has their tables.
  return progress_.applied_generation == settings.generation;
}

// Checks the paths on the target transport until all of them work or the phase ends. It reports each round,
// because the leader decides whether a node that does not respond matters.
Task<void> SwitchParticipant::check_paths(TransportSettings settings) {
  const auto is_current = [this, generation = settings.generation] {
    return progress_.checking_generation == generation && deps_.directory.settings().generation == generation;
  };
  // The check of the plain transport needs a socket on the VXLAN port.
  if (is_current() && settings.target() == TransportKind::kPlain) data_port_.open(deps_.data_port());
  while (is_current()) {
    auto unreachable = co_await checker_.find_unreachable(settings.target(), deps_.own_addresses());
    if (!is_current()) break;

    progress_.completed_generation = settings.generation;
    progress_.unreachable_nodes = std::move(unreachable);
    deps_.on_paths_checked();
    if (progress_.unreachable_nodes.empty()) break;
    co_await deps_.loop.sleep(kPathCheckInterval);
  }
}

Task<void> SwitchParticipant::stop() {
  progress_ = {};
  data_port_.close();
  co_await checks_.join();
  co_await data_port_.join();
}

}  // namespace panal
