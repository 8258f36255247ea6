#include "api/ui/engine_feed.h"

#include <algorithm>

#include "api/ui/rows.h"
#include "base/text.h"
#include "base/version.h"
#include "node/swarm_node.h"

namespace panal {

static std::string own_id(const ApiParts& p) { return p.swarm->active() ? p.swarm->node_id() : p.facts.id; }

static Json own_row(const ApiParts& p) {
  const SystemFacts& f = p.facts;
  return Row()
      .with("id", own_id(p))
      .with("name", f.node_name)
      .with("role", p.swarm->active() ? "worker" : "")
      .with("state", "ready")
      .with("availability", "active")
      .with("address", p.swarm->address())
      .with("cpus", f.cpus)
      .with("memory", f.memory_bytes)
      .with("os", "linux")
      .with("arch", f.architecture)
      .with("engine", kVersion)
      .done();
}

// ---- containers as tasks

static std::string label_of(const Container& c, const std::string& name) {
  const auto found = c.config.labels.find(name);
  return found == c.config.labels.end() ? "" : found->second;
}

static constexpr const char *kProject = "com.docker.compose.project",
                            *kService = "com.docker.compose.service",
                            *kNumber = "com.docker.compose.container-number",
                            *kSwarmService = "com.docker.swarm.service.id",
                            *kSwarmName = "com.docker.swarm.service.name";

/// What a container belongs to.
struct Group {
  std::string id, name, stack;
};
static Group group_of(const Container& c) {
  if (const std::string id = label_of(c, kSwarmService); !id.empty())
    return {id, label_of(c, kSwarmName), ""};
  const std::string project = label_of(c, kProject), service = label_of(c, kService);
  if (!project.empty() && !service.empty()) return {project + "/" + service, service, project};
  return {c.id, c.name, ""};
}

static TaskState state_of(const Container& c) {
  switch (c.state.phase) {
    case Phase::kRunning:
    case Phase::kPaused:
      return TaskState::kRunning;
    case Phase::kCreated:
      return c.state.error.empty() ? TaskState::kReady : TaskState::kRejected;
    case Phase::kRestarting:
      return TaskState::kStarting;
    default:
      return c.state.exit_code == 0 ? TaskState::kComplete : TaskState::kFailed;
  }
}

/// One that somebody has stopped has not failed, whatever its program said then.
static bool is_wanted(const Container& c) {
  return c.wish != Wish::kDown && c.state.phase != Phase::kRemoving;
}

static Json container_row(const ApiParts& p, const Container& c) {
  const bool up = is_running(c.state.phase), never = c.state.phase == Phase::kCreated;
  const TaskState state = !up && !never && !is_wanted(c) ? TaskState::kShutdown : state_of(c);
  return Row()
      .with("id", c.id)
      .with("service", group_of(c).id)
      .with("slot", parse_int(label_of(c, kNumber)).value_or(0))
      .with("node", own_id(p))
      .with("state", name_of(state))
      .with("wanted", is_wanted(c) ? "running" : "shutdown")
      .with("since", up      ? c.state.started_at
                     : never ? c.created
                             : c.state.finished_at)
      .with("created", c.created)
      .with("image", image_shown(c.image_ref))
      .with("container", c.id)
      .with("health", c.state.health == "none" ? "" : c.state.health)
      .with("message", c.state.phase == Phase::kPaused ? "paused" : "")
      .with("error", c.state.error)
      .with("exit", up ? 0 : c.state.exit_code)
      .done();
}

static Json ports_of(const Container& c) {
  JsonArray out;
  for (const PublishedPort& port : c.ports)
    out.push_back(Row()
                      .with("published", port.host_port)
                      .with("target", port.port)
                      .with("protocol", port.protocol)
                      .with("mode", "host")
                      .done());
  return out;
}

/// `containers`: all of one group, the newest last.
static Json group_row(const std::vector<const Container*>& containers) {
  const Container& newest = *containers.back();
  const Group group = group_of(newest);
  return Row()
      .with("id", group.id)
      .with("name", group.name)
      .with("stack", group.stack)
      .with("mode", "container")
      .with("wanted", std::ranges::count_if(containers, [](const Container* c) { return is_wanted(*c); }))
      .with("running",
            std::ranges::count_if(containers, [](const Container* c) { return is_up(c->state.phase); }))
      .with("image", image_shown(newest.image_ref))
      .with("created", containers.front()->created)
      .with("updated", newest.created)
      .with("ports", ports_of(newest))
      .done();
}

// ---- tables

std::map<std::string, EngineTables::Rows> EngineTables::look() const {
  std::map<std::string, Rows> out;
  out["nodes"][own_id(parts_)] = own_row(parts_);
  std::map<std::string, std::vector<const Container*>> groups;
  for (const auto& [id, live] : parts_.containers.all()) {
    if (live->c.of_build) continue;
    out["tasks"][id] = container_row(parts_, live->c);
    groups[group_of(live->c).id].push_back(&live->c);
  }
  for (auto& [id, containers] : groups) {
    std::ranges::sort(containers, {}, &Container::created);
    out["services"][id] = group_row(containers);
  }
  for (const auto& [id, n] : parts_.networks.all())
    out["networks"][id] = Row()
                              .with("id", id)
                              .with("name", n.name)
                              .with("driver", n.driver)
                              .with("scope", n.scope)
                              .with("subnet", n.pools.empty() ? "" : n.pools.front().subnet)
                              .done();
  for (const auto& [name, volume] : parts_.volumes.all())
    out["volumes"][name] = Row()
                               .with("id", name)
                               .with("name", name)
                               .with("driver", volume.driver)
                               .with("node", own_id(parts_))
                               .done();
  return out;
}

std::string EngineTables::whole() {
  JsonArray managers;
  for (const auto& [id, address] : parts_.swarm->remote_managers()) managers.push_back(Json(address));
  JsonObject line{{"all", true}, {"now", Row::seconds(parts_.loop.wall_now())}, {"me", own_id(parts_)}};
  line["swarm"] = parts_.swarm->active() ? "worker" : "none";
  if (!managers.empty()) line["managers"] = std::move(managers);
  told_ = look();
  for (const auto& [table, rows] : told_) {
    JsonArray all;
    for (const auto& [id, row] : rows) all.push_back(row);
    line[table] = std::move(all);
  }
  return dump(line) + "\n";
}

std::optional<std::string> EngineTables::changes() {
  auto now = look();
  JsonObject line, gone;
  for (const char* table : {"nodes", "services", "tasks", "networks", "volumes"}) {
    const Rows &before = told_[table], &after = now[table];
    JsonArray changed, lost;
    for (const auto& [id, row] : after)
      if (const auto old = before.find(id); old == before.end() || old->second != row) changed.push_back(row);
    for (const auto& [id, row] : before)
      if (!after.contains(id)) lost.push_back(Json(id));
    if (!changed.empty()) line[table] = std::move(changed);
    if (!lost.empty()) gone[table] = std::move(lost);
  }
  told_ = std::move(now);
  if (!gone.empty()) line["gone"] = std::move(gone);
  if (line.empty()) return std::nullopt;
  line["now"] = Row::seconds(parts_.loop.wall_now());
  return dump(line) + "\n";
}

}  // namespace panal
