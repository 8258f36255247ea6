#include "swarm/verdict/release_evidence.h"

#include <algorithm>
#include <ranges>

#include "model/cluster_state.h"
#include "store/stack_revisions.h"

namespace panal {

static const StackHistory* find_history_of(const Store& store, const Service& service) {
  const auto found = store.stacks.find(stack_of(service.spec.labels));
  return found == store.stacks.end() ? nullptr : &found->second;
}

// A spec that has failed may have been a command that took long to fail, unless it has listened.
static bool has_binding_evidence(const RecordedSpec& recorded) {
  return recorded.evidence && (!recorded.has_failed || !recorded.evidence->ports.empty());
}

// A run that was replaced before it could finish must not keep a later run of the same command from it.
static bool is_interrupted_run_of(const RecordedSpec& earlier, const RecordedSpec& current) {
  return current.evidence && current.evidence->verified_version != 0 && !earlier.evidence->has_finished &&
         is_only_adjusted(earlier.spec, current.spec);
}

// Stops where the service was removed.
static const ReleaseEvidence* find_earlier_evidence(const StackHistory& history,
                                                    const RecordedSpec& current) {
  uint64_t next_revision = current.first_revision;
  for (const RecordedSpec& earlier : std::views::reverse(history.specs)) {
    if (earlier.first_revision >= next_revision || earlier.spec.name != current.spec.name) continue;
    if (earlier.last_revision + 1 < next_revision && history.find(earlier.last_revision + 1)) break;
    if (has_binding_evidence(earlier) && !is_interrupted_run_of(earlier, current)) return &*earlier.evidence;
    next_revision = earlier.first_revision;
  }
  return nullptr;
}

const ReleaseEvidence* find_last_evidence(const Store& store, const Service& service) {
  const StackHistory* history = find_history_of(store, service);
  const RecordedSpec* current = history ? history->find_current(service.spec.name) : nullptr;
  if (!current) return nullptr;
  // A forced update and a rollback replace tasks without a new release.
  const uint64_t version = current->evidence ? current->evidence->verified_version : 0;
  const bool is_repeated = version != 0 && version != service.spec_version;
  if (is_repeated) return &*current->evidence;
  const ReleaseEvidence* earlier = find_earlier_evidence(*history, *current);
  const bool has_become_server =
      earlier && earlier->has_finished && version != 0 && !current->evidence->has_finished;
  return has_become_server ? &*current->evidence : earlier;
}

static bool has_served(const RecordedSpec& recorded, const PortConfig& wanted) {
  return recorded.evidence && std::ranges::any_of(recorded.spec.ports, [&](const PortConfig& port) {
           return port.protocol == "tcp" && port.published == wanted.published &&
                  std::ranges::binary_search(recorded.evidence->ports, port.target);
         });
}

std::set<uint16_t> find_required_ports(const Store& store, const Service& service) {
  const StackHistory* history = find_history_of(store, service);
  const RecordedSpec* current = history ? history->find_current(service.spec.name) : nullptr;
  if (!current) return {};
  if (const std::optional<ReleaseEvidence>& own = current->evidence) {
    if (own->verified_version == service.spec_version) return {};
    return {own->ports.begin(), own->ports.end()};
  }
  // A rollback gives up the ports that only the newer release has served.
  if (is_rolling_back(service)) return {};

  std::set<uint16_t> ports;
  if (const ReleaseEvidence* last = find_earlier_evidence(*history, *current))
    ports.insert(last->ports.begin(), last->ports.end());
  for (const PortConfig& port : service.spec.ports)
    for (const RecordedSpec& recorded : history->specs)
      if (port.protocol == "tcp" && port.published != 0 && recorded.is_in(current->first_revision - 1) &&
          has_served(recorded, port))
        ports.insert(static_cast<uint16_t>(port.target));
  return ports;
}

bool is_one_time_command(const StackHistory& history, const RecordedSpec& recorded) {
  if (!may_finish(recorded.spec)) return false;
  if (has_binding_evidence(recorded)) return recorded.evidence->has_finished;
  // A release before 0.18.0 has recorded no evidence, and a command that has failed has shown none.
  for (const RecordedSpec& other : std::views::reverse(history.specs)) {
    if (other.spec.name == recorded.spec.name && has_binding_evidence(other))
      return other.evidence->has_finished;
    for (const StepDependency& dependency : other.dependencies)
      if (dependency.must_complete && dependency.service == recorded.spec.name) return true;
  }
  return false;
}

}  // namespace panal
