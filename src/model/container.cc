// Out-of-line members of the engine's records, and the stored names of their enums.
#include "model/image.h"
#include "model/network.h"

#include <array>

namespace panal {

PANAL_RECORD_MEMBERS(ContainerConfig);
PANAL_RECORD_MEMBERS(Mount);
PANAL_RECORD_MEMBERS(HostConfig);
PANAL_RECORD_MEMBERS(Endpoint);
PANAL_RECORD_MEMBERS(Container);
PANAL_RECORD_MEMBERS(Image);
PANAL_RECORD_MEMBERS(Network);
bool Mount::operator==(const Mount&) const = default;

// Container records store these names. They are in the order of Phase.
static constexpr std::array<std::string_view, 7> kPhases = {"created",  "running", "paused", "restarting",
                                                            "removing", "exited",  "dead"};
// These names are stored in container records, in the order of DesiredState.
static constexpr std::array<std::string_view, 5> kDesiredStates = {"none", "up", "down", "again", "gone"};

template <class E>
static bool lookup(const auto& names, std::string_view name, E& out) {
  for (size_t i = 0; i < names.size(); ++i)
    if (names[i] == name) {
      out = static_cast<E>(i);
      return true;
    }
  return false;
}

std::string_view name_of(Phase phase) { return kPhases[static_cast<size_t>(phase)]; }
bool from_name(std::string_view name, Phase& out) { return lookup(kPhases, name, out); }
std::string_view name_of(DesiredState desired_state) {
  return kDesiredStates[static_cast<size_t>(desired_state)];
}
bool from_name(std::string_view name, DesiredState& out) { return lookup(kDesiredStates, name, out); }

DesiredState infer_desired_state(const Container& container, bool stopped_by_user) {
  if (container.state.phase == Phase::kRemoving || container.state.phase == Phase::kDead)
    return DesiredState::kRemoved;
  if (is_running(container.state.phase)) return DesiredState::kRunning;
  if (stopped_by_user) return DesiredState::kStopped;
  return container.state.started_at == WallTime{} ? DesiredState::kNone : DesiredState::kRunning;
}

std::string lasting_compose_name(const std::string& name) {
  constexpr size_t kShortIdLength = 12;
  const bool is_temporary = name.size() > kShortIdLength + 1 &&
                            name.find_first_not_of("0123456789abcdef") == kShortIdLength &&
                            name[kShortIdLength] == '_';
  return is_temporary ? name.substr(kShortIdLength + 1) : name;
}

}  // namespace panal
