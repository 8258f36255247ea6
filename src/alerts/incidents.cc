#include "alerts/incidents.h"

#include <algorithm>
#include <utility>

namespace panal {

// More causes at once, as after a power cut, form one message.
static constexpr size_t kMaxSeparateAlerts = 3;
// A problem that ends by itself, such as the first copy of a large volume, must last this many delays.
static constexpr int kSelfResolvingDelayFactor = 15;
// The time that a new leader may need to probe the hosts. It matters only with a shorter delay.
static constexpr Duration kFirstHostProbeTime = 1min;

static std::pair<std::string, std::string> identity_of(const Problem& problem) {
  return {problem.kind.name(), problem.object};
}

// Returns "volume/db" for "volume/db/node2".
static std::string whole_object_of(const Problem& problem) {
  return problem.object.substr(0, problem.object.find('/', problem.object.find('/') + 1));
}

// Causes with the same key share a message, which lists them all. The problems of one service or route go
// together, and so do those of the volumes on one node. Other problems of a node need not be related.
static std::string group_key(const Problem& cause) {
  if (cause.kind.has_check_of(ProblemKind::kVolumeUnavailable) && !cause.node.empty())
    return "volumes " + cause.node;
  const bool is_of_node = cause.object.starts_with("node/") || !cause.object.contains('/');
  return is_of_node ? cause.kind.check() + " " + whole_object_of(cause) : whole_object_of(cause);
}

// The worst cause has the lowest rank.
static int severity_rank(const std::vector<Problem>& group) {
  const Problem& cause = group.front();
  if (cause.subject.type <= ProblemSubject::Type::kDisk) return 0;
  if (cause.extent == ProblemExtent::kTotal) return 1;
  return cause.kind.is_host_limitation() ? 3 : 2;
}

// The failure of a channel stays apart, because that channel gets no message about it.
static std::vector<std::vector<Problem>> merge_if_many(std::vector<std::vector<Problem>> groups) {
  if (groups.size() <= kMaxSeparateAlerts) return groups;
  std::ranges::stable_sort(groups, {}, severity_rank);
  std::vector<std::vector<Problem>> alerts(1);
  for (std::vector<Problem>& group : groups) {
    if (group.front().kind == ProblemKind::kAlertDelivery)
      alerts.push_back(std::move(group));
    else
      std::ranges::move(group, std::back_inserter(alerts.front()));
  }
  std::erase_if(alerts, [](const std::vector<Problem>& problems) { return problems.empty(); });
  return alerts;
}

static bool is_roaming_absence(const Problem& problem, const IncidentTracker::Input& input) {
  return problem.subject.type == ProblemSubject::Type::kNode && input.roaming_nodes.contains(problem.node);
}

// Returns `effect` itself if nothing explains it. A roaming node is the last choice, because nothing that its
// absence explains is sent.
const IncidentTracker::Sighting& IncidentTracker::find_root_cause(const Sighting& effect,
                                                                  const Subjects& subjects,
                                                                  const Input& input) {
  const Sighting* root = &effect;
  for (const ProblemSubject& subject : effect.problem.caused_by) {
    const auto cause = subjects.find(subject);
    if (cause == subjects.end() || subject.type >= effect.problem.subject.type) continue;
    root = &find_root_cause(*cause->second, subjects, input);
    if (!is_roaming_absence(root->problem, input)) break;
  }
  return *root;
}

// It runs before observe(), so a new incident gets the extents that were sent. One of an earlier release gets
// the current ones. A lasting improvement is recorded too, so that the next total failure is sent.
void IncidentTracker::record_extents(const Input& input, std::vector<Incident>& open) const {
  for (Incident& incident : open)
    for (Problem& problem : incident.problems) {
      const auto found = sightings_.find(identity_of(problem));
      if (found == sightings_.end()) continue;
      const Sighting& sighting = found->second;
      const bool has_improved = sighting.problem.extent == ProblemExtent::kPartial &&
                                input.now - sighting.extent_since >= input.delay;
      if (problem.extent == ProblemExtent::kUnknown || has_improved) problem.extent = sighting.problem.extent;
    }
}

void IncidentTracker::observe(const Input& input, const std::vector<Incident>& open) {
  const auto first_sighting = [&input](const Problem& problem) {
    return Sighting{.problem = problem, .first = input.now, .last = input.now, .extent_since = input.now};
  };
  std::set<std::string> down_nodes;
  for (const Problem& problem : input.problems) {
    if (problem.alerting == Alerting::kNever) continue;
    Sighting& sighting = sightings_.try_emplace(identity_of(problem), first_sighting(problem)).first->second;
    if (problem.extent != sighting.problem.extent) sighting.extent_since = input.now;
    sighting.problem = problem;
    sighting.last = input.now;
    if (problem.subject.type == ProblemSubject::Type::kNode) down_nodes.insert(problem.node);
  }

  std::map<Identity, ProblemExtent> reported;
  for (const Incident& incident : open)
    for (const Problem& problem : incident.problems) {
      ProblemExtent& extent = reported[identity_of(problem)];
      extent = std::max(extent, problem.extent);
      // A new leader has not seen the problems of its predecessor's incidents end.
      if (!reported_.contains(identity_of(problem))) {
        Sighting inherited = first_sighting(problem);
        if (problem.object.starts_with("node/") && problem.kind != ProblemKind::kNodeDown)
          inherited.last += std::max(Duration::zero(), kFirstHostProbeTime - input.delay);
        sightings_.try_emplace(identity_of(problem), inherited);
      }
      // A node that is down no longer reports its own problems, which does not resolve them.
      const bool is_reported_by_node =
          problem.object.starts_with("node/") || problem.kind.has_check_of(ProblemKind::kContainer);
      if (const auto sighting = sightings_.find(identity_of(problem));
          sighting != sightings_.end() && is_reported_by_node && down_nodes.contains(problem.node))
        sighting->second.last = input.now;
    }
  reported_ = std::move(reported);
  std::erase_if(sightings_, [&](const auto& entry) {
    return input.now - entry.second.last > (reported_.contains(entry.first) ? input.delay : input.delay / 4);
  });
}

// Ended problems wait for one more delay, so that those that end one after another share a message.
IncidentTracker::Changes IncidentTracker::take_resolved(const Input& input, std::vector<Incident>& open) {
  Changes changes;
  const auto earlier_ends = std::exchange(partly_ended_since_, {});
  std::set<Identity> seen;
  for (Incident& incident : std::exchange(open, {})) {
    std::vector<Problem> lasting, ended;
    for (const Problem& problem : incident.problems) {
      // A second incident of a problem is about its total failure, and ends with that.
      const bool is_first = seen.insert(identity_of(problem)).second;
      const bool lasts = sightings_.contains(identity_of(problem)) &&
                         (is_first || problem.extent != ProblemExtent::kPartial);
      (lasts ? lasting : ended).push_back(problem);
    }
    if (lasting.empty()) {
      changes.resolved.push_back(std::move(incident));
      continue;
    }

    const MonoTime since = earlier_ends.contains(incident.id) ? earlier_ends.at(incident.id) : input.now;
    if (input.now - since >= input.delay && !ended.empty()) {
      changes.partly_resolved.push_back({incident.id, incident.title, incident.since, std::move(ended)});
      incident.problems = std::move(lasting);
    } else if (!ended.empty()) {
      partly_ended_since_[incident.id] = since;
    }
    open.push_back(std::move(incident));
  }
  return changes;
}

// Whether an open incident has the problem, and it has not become worse since.
bool IncidentTracker::is_sent(const Problem& problem) const {
  const auto found = reported_.find(identity_of(problem));
  if (found == reported_.end()) return false;
  return found->second != ProblemExtent::kPartial || problem.extent != ProblemExtent::kTotal;
}

std::vector<std::vector<Problem>> IncidentTracker::find_new_groups(const Input& input) {
  Subjects subjects;
  for (const auto& [identity, sighting] : sightings_)
    subjects.try_emplace(sighting.problem.subject, &sighting);

  struct Group {
    std::vector<Problem> problems;
    bool is_due = false;
  };
  std::map<std::string, Group> groups;
  for (auto& [identity, sighting] : sightings_) {
    if (sighting.last != input.now || sighting.problem.alerting == Alerting::kHeld ||
        is_sent(sighting.problem))
      continue;
    const Problem& cause = find_root_cause(sighting, subjects, input).problem;
    if (sighting.problem.alerting == Alerting::kExplained || is_sent(cause) ||
        is_roaming_absence(cause, input)) {
      sighting.last_explained = input.now;
      continue;
    }
    Group& group = groups[group_key(cause)];
    const bool is_cause = &cause == &sighting.problem;
    group.problems.insert(is_cause ? group.problems.begin() : group.problems.end(), sighting.problem);
    const Duration delay =
        cause.remedy == Remedy::kWait ? kSelfResolvingDelayFactor * input.delay : input.delay;
    const MonoTime since = reported_.contains(identity) ? sighting.extent_since : sighting.first;
    group.is_due |= is_cause && input.now - std::max(since, sighting.last_explained) >= delay;
  }

  std::vector<std::vector<Problem>> due;
  for (auto& [key, group] : groups)
    if (group.is_due) due.push_back(std::move(group.problems));
  return merge_if_many(std::move(due));
}

IncidentTracker::Changes IncidentTracker::step(const Input& input, std::vector<Incident>& open) {
  record_extents(input, open);
  observe(input, open);
  Changes changes = take_resolved(input, open);
  changes.opened = find_new_groups(input);
  return changes;
}

}  // namespace panal
