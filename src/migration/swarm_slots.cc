#include "migration/swarm_slots.h"

#include "base/time.h"

namespace panal::migration {

bool is_job(const Json& service) {
  return find_at(service, {"Spec", "Mode", "ReplicatedJob"}) ||
         find_at(service, {"Spec", "Mode", "GlobalJob"});
}

static bool may_stay_down(const Json& service) {
  const std::string condition = string_at(service, {"Spec", "TaskTemplate", "RestartPolicy", "Condition"});
  return condition == "none" || condition == "on-failure" ||
         int_at(service, {"Spec", "TaskTemplate", "RestartPolicy", "MaxAttempts"}) > 0;
}

static bool is_live(const Json& task) {
  static const std::set<std::string> kEnded = {"complete", "failed",   "rejected",
                                               "shutdown", "orphaned", "remove"};
  const std::string desired = string_at(task, {"DesiredState"});
  return !kEnded.contains(string_at(task, {"Status", "State"})) && desired != "shutdown" &&
         desired != "remove";
}

static bool belongs_to(const Json& task, const Json& service) {
  return string_at(task, {"ServiceID"}) == id_of(service) && string_at(task, {"DesiredState"}) != "remove" &&
         (!is_job(service) ||
          int_at(task, {"JobIteration", "Index"}) == int_at(service, {"JobStatus", "JobIteration", "Index"}));
}

// `tasks` are those of one slot. Its node is that of the task which runs, or else of the newest one with a
// node.
static std::optional<Slot> summarize_slot(const Json& service, const std::vector<const Json*>& tasks) {
  const auto rank = [](const Json* task) {
    return std::tuple(!string_at(*task, {"NodeID"}).empty(),
                      is_live(*task) && string_at(*task, {"Status", "State"}) == "running",
                      parse_rfc3339(string_at(*task, {"CreatedAt"})));
  };
  const Json& last = *std::ranges::max(tasks, {}, rank);
  Slot slot{.number = int_at(last, {"Slot"}), .node_id = string_at(last, {"NodeID"})};
  // Docker counts the slots of a job from 0.
  if (find_at(service, {"Spec", "Mode", "ReplicatedJob"})) ++slot.number;
  if (slot.node_id.empty()) return std::nullopt;
  if (std::ranges::any_of(tasks, [](const Json* task) { return is_live(*task); })) return slot;
  const std::string state = string_at(last, {"Status", "State"});
  if (state != "complete" && state != "failed") return std::nullopt;
  if (is_job(service) || may_stay_down(service)) slot.final_state = state;
  return slot;
}

std::vector<Slot> slots_of(const Json& service, const JsonArray& tasks) {
  const bool is_global =
      find_at(service, {"Spec", "Mode", "Global"}) || find_at(service, {"Spec", "Mode", "GlobalJob"});
  std::map<std::pair<int64_t, std::string>, std::vector<const Json*>> by_slot;
  for (const Json& task : tasks)
    if (belongs_to(task, service))
      by_slot[{int_at(task, {"Slot"}), is_global ? string_at(task, {"NodeID"}) : ""}].push_back(&task);
  std::vector<Slot> slots;
  for (const auto& [key, slot_tasks] : by_slot)
    if (auto slot = summarize_slot(service, slot_tasks)) slots.push_back(std::move(*slot));
  // The history may still have slots that were scaled away.
  if (const Json* replicas = find_at(service, {"Spec", "Mode", "Replicated", "Replicas"}))
    for (size_t i = slots.size(); i-- > 0 && std::ssize(slots) > int_at(*replicas, {});)
      if (std::ranges::none_of(by_slot[{slots[i].number, ""}],
                               [](const Json* task) { return is_live(*task); }))
        slots.erase(slots.begin() + static_cast<ptrdiff_t>(i));
  return slots;
}

std::set<std::string> running_tasks(const Json& service, const JsonArray& tasks) {
  std::set<std::string> ids;
  for (const Json& task : tasks)
    if (string_at(task, {"ServiceID"}) == id_of(service) && is_live(task) &&
        string_at(task, {"Status", "State"}) == "running")
      ids.insert(id_of(task));
  return ids;
}

static bool keeps_data(const Json& mount) {
  const std::string type = string_at(mount, {"Type"}), source = string_at(mount, {"Source"});
  return !source.empty() && (type == "volume" || (type == "bind" && !bool_at(mount, {"ReadOnly"})));
}

std::set<std::string> data_sources_of(const Json& service) {
  std::set<std::string> sources;
  for (const Json& mount : array_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Mounts"}))
    if (keeps_data(mount)) sources.insert(string_at(mount, {"Source"}));
  return sources;
}

std::map<std::string, Placement> find_all_placements(const SwarmInventory& swarm) {
  std::map<std::string, Placement> placements;
  for (const Json& service : swarm.services) {
    const bool can_lose_data = !data_sources_of(service).empty();
    const int64_t replicas = int_at(service, {"Spec", "Mode", "Replicated", "Replicas"});
    const std::vector<Slot> slots = slots_of(service, swarm.tasks);
    const bool has_ended =
        std::ranges::all_of(slots, [](const Slot& slot) { return !slot.final_state.empty(); });
    if (replicas == 0 || has_ended || !(can_lose_data || may_stay_down(service))) continue;
    Placement& placement = placements[id_of(service)];
    for (const Slot& slot : slots) placement.push_back(slot.node_id);
    placement.resize(static_cast<size_t>(replicas));  // An empty ID stands for any node.
  }
  return placements;
}

std::map<std::string, Placement> find_placements(const SwarmInventory& swarm) {
  auto placements = find_all_placements(swarm);
  if (swarm.nodes.size() <= 1)
    std::erase_if(placements, [&swarm](const auto& entry) {
      return !may_stay_down(*find_by_id(swarm.services, entry.first));
    });
  return placements;
}

// Slots may swap their nodes, unless a template gives each its own volume.
static bool has_misplaced_slot(const Json& service, const std::string& node_id, const Placement& actual,
                               const Placement& wanted) {
  if (std::ranges::any_of(data_sources_of(service),
                          [](const std::string& source) { return source.contains(".Task.Slot"); }))
    for (size_t i = 0; i < actual.size(); ++i)
      if (actual[i] == node_id && wanted.at(i) != node_id) return true;
  return std::ranges::count(actual, node_id) > std::ranges::count(wanted, node_id);
}

std::vector<std::string> find_misplaced_services(const SwarmInventory& swarm,
                                                 const std::map<std::string, Placement>& wanted) {
  std::vector<std::string> faults;
  for (const auto& [id, placement] : find_placements(swarm)) {
    const Json& service = *find_by_id(swarm.services, id);
    const auto nodes = wanted.find(display_name(service));
    // A slot that did not exist, or had no node, may be anywhere.
    if (nodes == wanted.end() || nodes->second.size() < placement.size() ||
        std::ranges::count(nodes->second, "") > 0 || data_sources_of(service).empty())
      continue;
    for (const Json& node : swarm.nodes)
      if (has_misplaced_slot(service, id_of(node), placement, nodes->second))
        faults.push_back("service " + nodes->first + " runs on " + display_name(node) +
                         ", which lacks its current data");
  }
  return faults;
}

std::set<std::string> describe_constraints(const Json& service, const JsonArray& nodes) {
  constexpr std::string_view kLabelPrefix = "node.labels.";
  std::set<std::string> rules;
  for (std::string rule : strings_at(service, {"Spec", "TaskTemplate", "Placement", "Constraints"})) {
    std::erase(rule, ' ');
    rules.insert(rule);
    if (!rule.starts_with(kLabelPrefix)) continue;
    const std::string label = rule.substr(0, rule.find_first_of("!=")).substr(kLabelPrefix.size());
    for (const Json& node : nodes)
      rules.insert(rule + " " + id_of(node) + "=" + string_at(node, {"Spec", "Labels", label}));
  }
  return rules;
}

std::map<std::string, std::string> find_undrained_nodes(const SwarmInventory& swarm) {
  std::map<std::string, std::string> nodes;
  for (const Json& node : swarm.nodes)
    if (const std::string availability = string_at(node, {"Spec", "Availability"}); availability != "drain")
      nodes[id_of(node)] = availability;
  return nodes;
}

}  // namespace panal::migration
