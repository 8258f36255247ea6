#include "store/stack_revisions.h"

#include <algorithm>
#include <ranges>

#include "model/cluster_json.h"

namespace panal {

bool is_same_in_history(ServiceSpec a, ServiceSpec b) {
  for (ServiceSpec* spec : {&a, &b}) {
    spec->sent_sections.reset();
    spec->labels.erase(kStackImageLabel);
    spec->task.force_update = 0;
    spec->task.placement.image_platforms.clear();
  }
  // A task spec has a comparison that ignores its notation. The rest is compared in its encoding.
  if (std::exchange(a.task, {}) != std::exchange(b.task, {})) return false;
  return encode_json(a) == encode_json(b);
}

bool is_same_release(ServiceSpec a, const ServiceSpec& b) {
  a.replicas = b.replicas;
  return is_same_in_history(std::move(a), b);
}

std::string find_earlier_version(const StackHistory& history, std::string id, uint64_t earlier,
                                 uint64_t later) {
  for (const ReplacedVersion& replaced : std::views::reverse(history.replaced_versions))
    if (earlier <= replaced.last_revision && replaced.last_revision < later && replaced.successor_id == id)
      id = replaced.id;
  return id;
}

std::set<std::string> find_changed_versions(const StackHistory& history, uint64_t earlier, uint64_t later) {
  std::set<std::string> seen, changed;
  for (const ReplacedVersion& replaced : std::views::reverse(history.replaced_versions))
    if (replaced.last_revision < later && seen.insert(replaced.name).second &&
        find_earlier_version(history, replaced.successor_id, earlier, later) != replaced.successor_id)
      changed.insert(replaced.name);
  return changed;
}

std::set<std::string> find_changes_at_home(const StackHistory& history, uint64_t a, uint64_t b) {
  const RecordedHome *first = history.home_of(a), *second = history.home_of(b);
  std::set<std::string> changed;
  for (const auto& [one, other] : {std::pair(first, second), std::pair(second, first)}) {
    if (!one || one == other) continue;
    for (const HomeService& service : one->release.services)
      if (const HomeService* namesake = other ? other->release.find(service.name) : nullptr;
          !namesake || namesake->fingerprint != service.fingerprint)
        changed.insert(service.name);
  }
  return changed;
}

static bool are_revisions_equal(const StackHistory& history, uint64_t earlier, uint64_t later,
                                const std::function<bool(const ServiceSpec&, const ServiceSpec&)>& is_same) {
  const auto is_same_entry = [&is_same](const auto& a, const auto& b) {
    return a.second == b.second || is_same(a.second->spec, b.second->spec);
  };
  return std::ranges::equal(history.specs_of(earlier), history.specs_of(later), is_same_entry) &&
         find_changes_at_home(history, earlier, later).empty() &&
         find_changed_versions(history, earlier, later).empty();
}

bool introduces_failure(const StackHistory& history, const Revision& revision) {
  return revision.is_undone || std::ranges::any_of(history.specs, [&revision](const RecordedSpec& recorded) {
           return recorded.has_failed && recorded.first_revision == revision.number;
         });
}

bool has_revision_failed(const StackHistory& history, const Revision& revision) {
  return introduces_failure(history, revision) ||
         std::ranges::any_of(history.specs, [&revision](const RecordedSpec& recorded) {
           const bool stays_stopped = recorded.last_revision == 0 &&
                                      recorded.spec.mode == ServiceMode::kReplicated &&
                                      recorded.spec.replicas == 0;
           return recorded.has_failed && !recorded.has_worked && !stays_stopped &&
                  recorded.is_in(revision.number);
         });
}

// Whether the revision has services, and not only a part of a deployment that another write has interrupted.
static bool is_whole_revision(const StackHistory& history, uint64_t number) {
  std::set<std::string> begun;
  for (const Revision& revision : history.revisions) {
    if (revision.deployment.empty()) continue;
    if (revision.number <= number)
      begun.insert(revision.deployment);
    else if (begun.contains(revision.deployment))
      return false;
  }
  return history.count_services(number) > 0;
}

bool is_only_adjusted(ServiceSpec a, ServiceSpec b) {
  for (ContainerSpec* container : {&a.task.container, &b.task.container})
    for (auto* references : {&container->secrets, &container->configs})
      for (NamedReference& reference : *references) reference.id.clear();
  return is_same_release(std::move(a), b);
}

// Returns the revision with which the release of each revision has begun.
static std::map<uint64_t, uint64_t> find_release_starts(const StackHistory& history) {
  std::map<uint64_t, uint64_t> starts;
  uint64_t before = 0;
  for (const Revision& revision : history.revisions) {
    const bool is_adjustment = before != 0 && revision.cause == RevisionCause::kUpdate &&
                               are_revisions_equal(history, before, revision.number, is_only_adjusted);
    starts[revision.number] = is_adjustment ? starts[before] : revision.number;
    before = revision.number;
  }
  return starts;
}

// Returns the starts of the current release, and of the earlier ones that it repeats.
static std::set<uint64_t> find_current_releases(const StackHistory& history,
                                                const std::map<uint64_t, uint64_t>& starts) {
  const uint64_t current = starts.at(history.latest());
  std::set<uint64_t> releases = {current};
  for (const auto& [number, start] : starts)
    if (start != current && are_revisions_equal(history, number, current, is_same_in_history))
      releases.insert(start);
  return releases;
}

bool is_pruned_to_nothing(const StackHistory& history) {
  if (history.has_services() || history.revisions.empty()) return false;
  const Revision& latest = history.revisions.back();
  const StackDeployment* deployment = history.find_deployment(latest.deployment);
  return latest.cause == RevisionCause::kDeploy && deployment &&
         deployment->result != DeploymentResult::kNone;
}

// Whether the awaited deployment of the revision has ended without success, and a new spec has never worked.
static bool has_stayed_unverified(const StackHistory& history, const Revision& revision) {
  const StackDeployment* deployment = history.find_deployment(revision.deployment);
  return deployment && deployment->is_awaited() && deployment->result > DeploymentResult::kOpen &&
         deployment->result != DeploymentResult::kSucceeded &&
         std::ranges::any_of(history.specs, [&revision](const RecordedSpec& recorded) {
           return recorded.first_revision == revision.number && !recorded.has_worked;
         });
}

uint64_t previous_revision(const StackHistory& history) {
  if (!history.has_services() && !is_pruned_to_nothing(history)) return 0;
  const std::map<uint64_t, uint64_t> starts = find_release_starts(history);
  const std::set<uint64_t> current_releases = find_current_releases(history, starts);
  uint64_t no_worse = 0, adjusted = 0, equal = 0;
  for (const Revision& revision : std::views::reverse(history.revisions)) {
    const uint64_t number = revision.number;
    if (number == history.latest() || introduces_failure(history, revision) ||
        !is_whole_revision(history, number))
      continue;
    const auto brings_failure_back = [number](const RecordedSpec& recorded) {
      return recorded.has_failed && recorded.last_revision != 0 && recorded.is_in(number);
    };
    const bool is_equal = are_revisions_equal(history, number, history.latest(), is_same_in_history);
    const bool is_other_release = !is_equal && !current_releases.contains(starts.at(number));
    const bool has_failed =
        has_revision_failed(history, revision) || has_stayed_unverified(history, revision);
    if (has_failed && (is_equal || std::ranges::any_of(history.specs, brings_failure_back))) continue;
    if (is_other_release && !has_failed) return number;
    uint64_t& best = is_other_release ? no_worse : is_equal ? equal : adjusted;
    best = std::max(best, number);
  }
  return no_worse != 0 ? no_worse : adjusted != 0 ? adjusted : equal;
}

// Returns the latest `count` revisions, the newest one of each kept release, and the target of an undo.
static std::set<uint64_t> find_kept_revisions(const StackHistory& history, size_t count) {
  std::set<uint64_t> kept;
  // The second pass fills up with revisions that the leader has not observed.
  for (const bool has_worked : {true, false})
    for (const Revision& revision : std::views::reverse(history.revisions)) {
      if (kept.size() == kKeptReleases || revision.has_worked != has_worked ||
          introduces_failure(history, revision))
        continue;
      const auto is_same = [&](uint64_t other) {
        return are_revisions_equal(history, std::min(other, revision.number),
                                   std::max(other, revision.number), is_same_release);
      };
      if (is_whole_revision(history, revision.number) && std::ranges::none_of(kept, is_same))
        kept.insert(revision.number);
    }
  for (const Revision& revision : history.revisions)
    if (revision.number + count > history.latest()) kept.insert(revision.number);
  if (const StackDeployment* active = history.active_deployment()) kept.insert(active->base_revision);
  return kept;
}

std::set<uint64_t> revisions_with_images(const StackHistory& history) {
  return find_kept_revisions(history, kRevisionsWithImages);
}

static bool is_in_any_revision(const auto& recorded, const std::set<uint64_t>& revisions) {
  return std::ranges::any_of(revisions, [&recorded](uint64_t number) { return recorded.is_in(number); });
}

std::vector<const RecordedSpec*> specs_with_images(const Store& store) {
  std::vector<const RecordedSpec*> specs;
  for (const auto& [stack, history] : store.stacks) {
    if (store.indexes.removed_stacks.members().contains(stack) && !is_pruned_to_nothing(history)) continue;
    const auto revisions = history.specs.empty() ? std::set<uint64_t>{} : revisions_with_images(history);
    for (const RecordedSpec& recorded : history.specs)
      if (recorded.last_revision != 0 && is_in_any_revision(recorded, revisions)) specs.push_back(&recorded);
    if (const StackDeployment* active = history.active_deployment())
      for (const DeploymentStep& step : active->pending_steps()) specs.push_back(&step.service);
  }
  return specs;
}

std::set<std::string> home_images_in_use(const Store& store, const std::set<std::string>* among) {
  std::set<std::string> ids;
  const auto add = [&ids](const HomeRelease& release) {
    for (const HomeService& service : release.services) ids.insert(service.image_id);
  };
  const auto is_relevant = [among](const RecordedHome& recorded) {
    return !among || std::ranges::any_of(recorded.release.services, [among](const HomeService& service) {
      return among->contains(service.image_id);
    });
  };
  for (const auto& [stack, history] : store.stacks) {
    if (!history.home) continue;
    std::set<uint64_t> revisions;
    if (std::ranges::any_of(history.home_releases, is_relevant)) revisions = revisions_with_images(history);
    for (const RecordedHome& recorded : history.home_releases)
      if (is_in_any_revision(recorded, revisions)) add(recorded.release);
    if (const StackDeployment* active = history.active_deployment();
        active && active->plan.home && active->plan.home->release)
      add(*active->plan.home->release);
  }
  return ids;
}

bool refers_to_network(const StackHistory& history, const std::string& id) {
  return std::ranges::any_of(history.specs, [&id](const RecordedSpec& recorded) {
    return std::ranges::count(recorded.spec.task.networks, id, &NetworkAttachment::target) > 0;
  });
}

void drop_old_revisions(StackHistory& history) {
  if (history.revisions.size() <= kMaxRevisions) return;
  const std::set<uint64_t> kept = find_kept_revisions(history, kMaxRevisions);
  std::erase_if(history.revisions,
                [&kept](const Revision& revision) { return !kept.contains(revision.number); });
  std::erase_if(history.specs,
                [&kept](const RecordedSpec& recorded) { return !is_in_any_revision(recorded, kept); });
  std::erase_if(history.home_releases,
                [&kept](const RecordedHome& recorded) { return !is_in_any_revision(recorded, kept); });
  std::erase_if(history.replaced_versions,
                [&kept](const ReplacedVersion& replaced) { return replaced.last_revision < *kept.begin(); });
  std::erase_if(history.removed_networks, [&history](const ClusterNetwork& network) {
    return !refers_to_network(history, network.meta.id);
  });
}

void forget_removed_stack(StackHistory& history) {
  const StackDeployment* active = history.active_deployment();
  if (history.has_services() || (active && active->base_revision != 0)) return;
  history.revisions.clear();
  history.specs.clear();
  history.removed_networks.clear();
  history.home_releases.clear();
  if (active) return;
  history.replaced_versions.clear();
  history.home.reset();
  history.is_swarm_project = false;
}

}  // namespace panal
