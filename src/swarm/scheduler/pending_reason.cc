#include "swarm/scheduler/pending_reason.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "base/text.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/generic_resources.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

std::optional<Waiting> WaitingReasons::of(const ClusterTask& t) {
  if (t.status.state > TaskState::kPending || t.desired > TaskState::kRunning) return std::nullopt;
  if (t.not_before > now_) return Waiting{.code = "pause", .until = t.not_before};
  if (t.status.error.empty()) return std::nullopt;
  if (const ClusterTask* other = in_the_way(t))
    return Waiting{.code = "task-before", .node_id = other->node_id};
  // A global service's task waits for a node of its own.
  const std::pair key(t.service_id + t.node_id, t.spec_version);
  const auto known = of_services_.find(key);
  Waiting out = known != of_services_.end() ? known->second : of_services_[key] = no_node(t);
  if (out.code == "text") out.text = t.status.error;
  return out;
}

// What must not run beside this one and still does: the tasks of a single replica take turns.
const ClusterTask* WaitingReasons::in_the_way(const ClusterTask& t) const {
  const Service* s = store_.service(t.service_id);
  if (!s || !one_copy(*s)) return nullptr;
  for (const auto& id : store_.by.tasks_of(t.service_id)) {
    const ClusterTask* other = store_.task(id);
    const Node* n = store_.node(other->node_id);
    if (id != t.meta.id && is_placed(*other) && n &&
        (n->state != NodeState::kDown || keeps_singles(*n, now_)))
      return other;
  }
  return nullptr;
}

// ---- nodes

static std::optional<Obstacle> why_closed(const Node& n) {
  if (n.state == NodeState::kDown) return Obstacle{"down"};
  if (n.state != NodeState::kReady) return Obstacle{"not-ready"};
  if (n.spec.availability == Availability::kDrain) return Obstacle{"drained"};
  if (n.spec.availability == Availability::kPause) return Obstacle{"paused"};
  return std::nullopt;
}

static std::string text_of(const Constraint& c) { return c.key + (c.equal ? "==" : "!=") + c.value; }

std::vector<Obstacle> WaitingReasons::obstacles(const Wish& wish, const Node& n) {
  const ClusterTask& t = wish.task;
  std::vector<Obstacle> out;
  if (auto closed = why_closed(n)) out.push_back(std::move(*closed));
  if (!knows(n, t)) out.push_back({"release", n.description.engine_version});
  if (!suits(wish.platforms, n))
    out.push_back({"platform", n.description.os + "/" + n.description.architecture});
  for (const Constraint& c : wish.constraints)
    if (!matches(c, n)) out.push_back({"constraint", text_of(c)});
  if (takes_resources(t)) add_room(out, t, n);
  const uint64_t most = t.spec.placement.max_replicas;
  if (most == 0) return out;
  std::set<uint64_t> slots;
  for (const auto& id : store_.by.tasks_of(t.service_id))
    if (const ClusterTask& other = *store_.task(id); other.node_id == n.meta.id && is_placed(other))
      slots.insert(other.slot);
  slots.erase(t.slot);
  if (slots.size() >= most) out.push_back({"replicas", "", 0, static_cast<double>(most)});
  return out;
}

const Needs& WaitingReasons::taken_on(const std::string& node_id) {
  const auto [it, fresh] = taken_.try_emplace(node_id);
  if (fresh)
    for (const auto& id : store_.by.tasks_on(node_id)) it->second.hold(*store_.task(id));
  return it->second.needs_on(node_id);
}

void WaitingReasons::add_room(std::vector<Obstacle>& out, const ClusterTask& t, const Node& n) {
  const Needs& taken = taken_on(n.meta.id);
  const ResourceLimits& want = t.spec.reservations;
  const auto processors = [](int64_t nano) { return static_cast<double>(nano) / 1e9; };
  const int64_t free_cpus = std::max<int64_t>(0, n.description.nano_cpus - taken.nano_cpus);
  const int64_t free_memory = std::max<int64_t>(0, n.description.memory_bytes - taken.memory_bytes);
  if (want.nano_cpus > free_cpus)
    out.push_back({"processors", "", processors(free_cpus), processors(want.nano_cpus)});
  if (want.memory_bytes > free_memory)
    out.push_back({"memory", "", static_cast<double>(free_memory), static_cast<double>(want.memory_bytes)});
  const auto free = without_resources(n.description.generic_resources, taken.generic);
  for (const GenericResource& r : want.generic)
    if (!take_resources(free, {r})) out.push_back({"resource", r.kind, 0, static_cast<double>(r.count)});
  for (const PortConfig& p : t.ports)
    if (p.mode == "host" && p.published && taken.host_ports.contains({p.protocol, p.published}))
      out.push_back({"port", std::to_string(p.published) + "/" + p.protocol});
}

// ---- what would help

static std::string shell_word(const std::string& text) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("-_./:=@%+,").contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

static std::string label_command(const Constraint& c, const std::string& node) {
  constexpr std::string_view kLabels = "node.labels.";
  if (!lower(c.key).starts_with(kLabels)) return "";
  const std::string label = c.key.substr(kLabels.size());
  const std::string flag =
      c.equal ? "--label-add " + shell_word(label + "=" + c.value) : "--label-rm " + shell_word(label);
  return "docker node update " + flag + " " + node;
}

std::string WaitingReasons::command_against(const Obstacle& o, const ClusterTask& t, const Node& n) const {
  const std::string node = shell_word(n.description.hostname.empty() ? n.meta.id : n.description.hostname);
  if (o.code == "drained" || o.code == "paused") return "docker node update --availability active " + node;
  if (o.code == "replicas")
    return fmt::format("docker service update --replicas-max-per-node {} {}", o.needed + 1, t.service_name);
  if (o.code == "memory" && o.free >= 4 << 20)
    return fmt::format("docker service update --reserve-memory {}m {}", static_cast<int64_t>(o.free) >> 20,
                       t.service_name);
  if (const double cpus = std::floor(o.free * 100) / 100; o.code == "processors" && cpus > 0)
    return fmt::format("docker service update --reserve-cpu {} {}", cpus, t.service_name);
  if (o.code != "constraint") return "";
  const auto constraint = parse_constraints({o.what});
  return constraint ? label_command(constraint->front(), node) : "";
}

// A node with one obstacle is the nearest: a command against it is enough. Once there are enough of them the
// rest is only counted, so that many services that wait in a large cluster cost little.
Waiting WaitingReasons::no_node(const ClusterTask& t) {
  struct Place {
    const Node* node;
    std::vector<Obstacle> obstacles;
  };
  Wish wish{t, parse_constraints(t.spec.placement.constraints).value_or(std::vector<Constraint>{}), {}};
  wish.platforms.placement.platforms = t.spec.placement.platforms;
  std::vector<Place> places;
  size_t near = 0;
  for (const auto& [id, n] : store_.nodes) {
    if (!t.node_id.empty() && t.node_id != id) continue;
    places.push_back({&n, obstacles(wish, n)});
    if (places.back().obstacles.empty()) return {.code = "text"};  // it is something else
    near += places.back().obstacles.size() == 1;
    if (near == kNodes) break;
  }
  std::ranges::stable_sort(places, {}, [](const Place& p) { return p.obstacles.size(); });
  Waiting out{.code = "no-node"};
  for (const Place& p : places) {
    if (out.nodes.size() < kNodes) out.nodes.push_back({p.node->meta.id, p.obstacles.front()});
    if (p.obstacles.size() > 1 || out.help.size() >= kHelp) continue;
    const std::string command = command_against(p.obstacles.front(), t, *p.node);
    if (!command.empty() && std::ranges::find(out.help, command) == out.help.end())
      out.help.push_back(command);
  }
  out.more = (t.node_id.empty() ? store_.nodes.size() : places.size()) - out.nodes.size();
  return out;
}

}  // namespace panal
