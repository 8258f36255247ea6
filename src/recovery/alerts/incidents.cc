#include "recovery/alerts/incidents.h"

#include <algorithm>

namespace panal {

// More causes at once, as after a power cut, form one message.
static constexpr size_t kMaxSeparateAlerts = 3;
// A problem that ends by itself, such as the first copy of a large volume, must last this many delays.
static constexpr int kSelfResolvingDelayFactor = 15;

static std::pair<std::string, std::string> identity_of(const Problem& problem) {
  return {problem.kind, problem.object};
}

static bool is_one_of(std::string_view text, std::initializer_list<std::string_view> values) {
  return std::ranges::count(values, text) > 0;
}

static bool mentions(std::string_view text, std::string_view name) {
  const auto is_part_of_name = [&text](size_t at) {
    return at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) || text[at] == '-' || text[at] == '_');
  };
  for (size_t at = text.find(name); at != text.npos && !name.empty(); at = text.find(name, at + 1))
    if (!is_part_of_name(at - 1) && !is_part_of_name(at + name.size())) return true;
  return false;
}

// Returns "volume/db" for "volume/db/node2".
static std::string subject_of(const Problem& problem) {
  return problem.object.substr(0, problem.object.find('/', problem.object.find('/') + 1));
}

// A lower rank explains a higher one. 0 means that the problem explains no other.
static int cause_rank(const Problem& problem) {
  if (problem.check == "node-down") return 1;
  if (problem.check == "disk") return 2;
  if (problem.kind == "volume-unavailable") return 3;
  if (problem.check == "service") return 4;
  return problem.check == "update" ? 5 : 0;
}

// `is_simultaneous` is true if both problems have appeared at about the same time.
static bool explains(const Problem& cause, const Problem& other, bool is_simultaneous) {
  if (cause_rank(other) != 0 && cause_rank(other) <= cause_rank(cause)) return false;
  const std::string name = subject_of(cause).substr(cause.object.find('/') + 1);
  if (is_one_of(cause.check, {"service", "update"}))
    return subject_of(other) == subject_of(cause) ||
           ((other.check == "ingress" || other.kind == "image-missing") && mentions(other.message, name));
  if (cause.kind == "volume-unavailable")
    return subject_of(other) == subject_of(cause) ||
           (is_one_of(other.check, {"service", "update", "ingress", "backup"}) &&
            (is_simultaneous || mentions(other.message, name)));
  if (cause.check == "disk" && other.message.contains("no space left on device")) return true;
  if (cause.check == "disk")
    return other.node == cause.node ? is_one_of(other.check, {"volumes", "quorum", "managers", "backup"})
                                    : is_one_of(other.check, {"service", "volumes"}) &&
                                          (is_simultaneous || mentions(other.message, cause.node));
  if (other.node == cause.node || (other.node.empty() && other.remedy == Remedy::kWait)) return true;
  if (is_one_of(other.check, {"service", "update", "volumes", "images", "ingress", "managers"}) &&
      is_simultaneous)
    return true;
  return is_one_of(other.check, {"volumes", "images", "ports", "mtu", "managers", "quorum", "certificate"}) &&
         mentions(other.message, cause.node);
}

// The problems of one service or route go together, and so do those of the volumes on one node. Other
// problems of a node need not be related.
static std::string group_key(const Problem& cause) {
  if (cause.check == "volumes" && !cause.node.empty()) return "volumes " + cause.node;
  const bool is_of_node = cause.object.starts_with("node/") || !cause.object.contains('/');
  return is_of_node ? cause.check + " " + subject_of(cause) : subject_of(cause);
}

void IncidentTracker::observe(const Input& input, const std::vector<Incident>& open) {
  std::set<std::string> down_nodes;
  for (const Problem& problem : input.problems) {
    Sighting& sighting =
        sightings_.try_emplace(identity_of(problem), Sighting{problem, input.now}).first->second;
    sighting.problem = problem;
    sighting.last = input.now;
    if (problem.check == "node-down") down_nodes.insert(problem.node);
  }

  std::set<Identity> reported;
  for (const Incident& incident : open)
    for (const Problem& problem : incident.problems) {
      reported.insert(identity_of(problem));
      // A new leader has not seen the problems of its predecessor's incidents end.
      if (!reported_.contains(identity_of(problem)))
        sightings_.try_emplace(identity_of(problem), Sighting{problem, input.now, input.now});
      // A node that is down no longer reports its own problems, which does not resolve them.
      if (const auto sighting = sightings_.find(identity_of(problem)); sighting != sightings_.end() &&
                                                                       problem.object.starts_with("node/") &&
                                                                       down_nodes.contains(problem.node))
        sighting->second.last = input.now;
    }
  reported_ = std::move(reported);
  std::erase_if(sightings_, [&](const auto& entry) {
    return input.now - entry.second.last > (reported_.contains(entry.first) ? input.delay : input.delay / 4);
  });
}

std::vector<std::vector<Problem>> IncidentTracker::find_new_groups(const Input& input) {
  std::vector<const Sighting*> causes;
  for (const auto& [identity, sighting] : sightings_)
    if (cause_rank(sighting.problem) != 0) causes.push_back(&sighting);
  // A roaming node comes last, because nothing that its absence explains is sent.
  std::ranges::stable_sort(causes, {}, [&input](const Sighting* cause) {
    return std::pair(cause_rank(cause->problem), input.roaming_nodes.contains(cause->problem.node));
  });
  const auto find_cause = [&](const Sighting* effect) {
    for (bool has_found = true; has_found;) {
      const auto cause = std::ranges::find_if(causes, [&](const Sighting* other) {
        return explains(other->problem, effect->problem,
                        std::chrono::abs(other->first - effect->first) <= input.delay / 2);
      });
      has_found = cause != causes.end();
      if (has_found) effect = *cause;
    }
    return effect;
  };

  struct Group {
    std::vector<Problem> problems;
    bool is_due = false;
  };
  std::map<std::string, Group> groups;
  for (auto& [identity, sighting] : sightings_) {
    if (sighting.last != input.now || reported_.contains(identity)) continue;
    const Problem& cause = find_cause(&sighting)->problem;
    if (reported_.contains(identity_of(cause))) {
      sighting.last_explained = input.now;
      continue;
    }
    if (cause.check == "node-down" && input.roaming_nodes.contains(cause.node)) continue;
    Group& group = groups[group_key(cause)];
    const bool is_cause = &cause == &sighting.problem;
    group.problems.insert(is_cause ? group.problems.begin() : group.problems.end(), sighting.problem);
    const Duration delay =
        cause.remedy == Remedy::kWait ? kSelfResolvingDelayFactor * input.delay : input.delay;
    group.is_due |= is_cause && input.now - std::max(sighting.first, sighting.last_explained) >= delay;
  }

  std::vector<std::vector<Problem>> due;
  for (auto& [key, group] : groups)
    if (group.is_due) due.push_back(std::move(group.problems));
  if (due.size() <= kMaxSeparateAlerts) return due;
  for (size_t i = 1; i < due.size(); ++i) due.front().insert(due.front().end(), due[i].begin(), due[i].end());
  due.resize(1);
  return due;
}

IncidentTracker::Changes IncidentTracker::step(const Input& input, std::vector<Incident>& open) {
  observe(input, open);
  Changes changes;
  std::erase_if(open, [&](const Incident& incident) {
    const auto remains = [this](const Problem& problem) { return sightings_.contains(identity_of(problem)); };
    if (std::ranges::any_of(incident.problems, remains)) return false;
    changes.resolved.push_back(incident);
    return true;
  });
  changes.opened = find_new_groups(input);
  return changes;
}

}  // namespace panal
