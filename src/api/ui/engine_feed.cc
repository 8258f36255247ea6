#include "api/ui/engine_feed.h"

#include <algorithm>

#include "api/ui/rows.h"
#include "base/text.h"
#include "base/version.h"
#include "node/swarm_node.h"

namespace panal {

static std::string local_node_id(const ApiDeps& deps) {
  return deps.swarm.is_member() ? deps.swarm.node_id() : deps.system_info.id;
}

static Json local_node_row(const ApiDeps& deps) {
  const SystemInfo& facts = deps.system_info;
  return Row()
      .with("id", local_node_id(deps))
      .with("name", facts.node_name)
      .with("role", deps.swarm.is_member() ? "worker" : "")
      .with("state", "ready")
      .with("availability", "active")
      .with("address", deps.swarm.membership().address)
      .with("cpus", facts.cpus)
      .with("memory", facts.memory_bytes)
      .with("os", "linux")
      .with("arch", facts.architecture)
      .with("engine", kVersion)
      .build();
}

// ---- Containers as tasks

static std::string label_of(const Container& container, const std::string& name) {
  const auto found = container.config.labels.find(name);
  return found == container.config.labels.end() ? "" : found->second;
}

static constexpr const char *kProject = "com.docker.compose.project",
                            *kService = "com.docker.compose.service",
                            *kNumber = "com.docker.compose.container-number",
                            *kSwarmService = "com.docker.swarm.service.id",
                            *kSwarmName = "com.docker.swarm.service.name";

// The service that a container is shown under.
struct Group {
  std::string id, name, stack;
};
// Returns the container's swarm service or Compose service. Any other container is a group of its own.
static Group group_of(const Container& container) {
  if (const std::string id = label_of(container, kSwarmService); !id.empty())
    return {id, label_of(container, kSwarmName), ""};
  const std::string project = label_of(container, kProject), service = label_of(container, kService);
  if (!project.empty() && !service.empty()) return {project + "/" + service, service, project};
  return {container.id, container.name, ""};
}

// Maps a container's phase to the closest task state. A created container with an error has failed to start,
// and the default case covers the containers that have exited or are being removed.
static TaskState state_of(const Container& container) {
  switch (container.state.phase) {
    case Phase::kRunning:
    case Phase::kPaused:
      return TaskState::kRunning;
    case Phase::kCreated:
      return container.state.error.empty() ? TaskState::kReady : TaskState::kRejected;
    case Phase::kRestarting:
      return container.state.exit_code == 0 ? TaskState::kStarting : TaskState::kFailed;
    default:
      return container.state.exit_code == 0 ? TaskState::kComplete : TaskState::kFailed;
  }
}

// Returns false if the container was stopped on request or is being removed.
static bool is_desired_running(const Container& container) {
  return container.desired_state != DesiredState::kStopped && container.state.phase != Phase::kRemoving;
}

static Json container_row(const ApiDeps& deps, const Container& container) {
  const bool is_active = is_up(container.state.phase),
             never_started = container.state.phase == Phase::kCreated;
  // A container that a user has stopped has not failed, whatever its exit code.
  const TaskState state = !is_active && !never_started && !is_desired_running(container)
                              ? TaskState::kShutdown
                              : state_of(container);
  return Row()
      .with("id", container.id)
      .with("service", group_of(container).id)
      .with("slot", parse_int(label_of(container, kNumber)).value_or(0))
      .with("node", local_node_id(deps))
      .with("state", name_of(state))
      .with("wanted", is_desired_running(container) ? "running" : "shutdown")
      .with("since", is_active       ? container.state.started_at
                     : never_started ? container.created
                                     : container.state.finished_at)
      .with("created", container.created)
      .with("image", display_image(container.image_ref))
      .with("container", container.id)
      .with("health", container.state.health == "none" ? "" : container.state.health)
      .with("message", container.state.phase == Phase::kPaused ? "paused" : "")
      .with("error", container.state.error)
      .with("exit", is_active ? 0 : container.state.exit_code)
      .build();
}

// A port that is published on several addresses, such as for IPv4 and IPv6, is listed once.
static Json ports_of(const Container& container) {
  JsonArray out;
  std::set<std::tuple<uint16_t, uint16_t, std::string>> listed;
  for (const PublishedPort& port : container.ports)
    if (listed.emplace(port.host_port, port.port, port.protocol).second)
      out.push_back(Row()
                        .with("published", port.host_port)
                        .with("target", port.port)
                        .with("protocol", port.protocol)
                        .with("mode", "host")
                        .build());
  return out;
}

// Renders a group as a service. `containers` holds all its containers, oldest first.
static Json group_row(const std::vector<const Container*>& containers) {
  const Container& newest = *containers.back();
  const Group group = group_of(newest);
  return Row()
      .with("id", group.id)
      .with("name", group.name)
      .with("stack", group.stack)
      .with("mode", "container")
      .with("wanted",
            std::ranges::count_if(containers,
                                  [](const Container* container) { return is_desired_running(*container); }))
      .with("running",
            std::ranges::count_if(containers,
                                  [](const Container* container) { return is_up(container->state.phase); }))
      .with("image", display_image(newest.image_ref))
      .with("created", containers.front()->created)
      .with("updated", newest.created)
      .with("ports", ports_of(newest))
      .build();
}

// ---- Tables

std::map<std::string, EngineFeed::Rows> EngineFeed::read_tables() const {
  std::map<std::string, Rows> out;
  out["nodes"][local_node_id(deps_)] = local_node_row(deps_);
  std::map<std::string, std::vector<const Container*>> groups;
  for (const auto& [id, live] : deps_.containers.all()) {
    // The engine runs these containers for its own purposes, so the UI does not list them.
    if (live->record.is_build_step || live->record.is_system) continue;
    out["tasks"][id] = container_row(deps_, live->record);
    groups[group_of(live->record).id].push_back(&live->record);
  }
  for (auto& [id, containers] : groups) {
    std::ranges::sort(containers, {}, &Container::created);
    out["services"][id] = group_row(containers);
  }
  for (const auto& [id, network] : deps_.networks.all())
    out["networks"][id] = Row()
                              .with("id", id)
                              .with("name", network.name)
                              .with("driver", network.driver)
                              .with("scope", network.scope)
                              .with("subnet", network.pools.empty() ? "" : network.pools.front().subnet)
                              .build();
  for (const auto& [name, volume] : deps_.volumes.all())
    out["volumes"][name] = Row()
                               .with("id", name)
                               .with("name", name)
                               .with("driver", volume.driver)
                               .with("node", local_node_id(deps_))
                               .build();
  return out;
}

std::string EngineFeed::snapshot() {
  JsonArray managers;
  for (const auto& [id, address] : deps_.swarm.membership().managers) managers.push_back(Json(address));
  // "all" marks the line as a complete state instead of a change, and "me" is the ID of this node.
  JsonObject line{{"all", true}, {"now", Row::seconds(deps_.loop.wall_now())}, {"me", local_node_id(deps_)}};
  line["swarm"] = deps_.swarm.is_member() ? "worker" : "none";
  if (!managers.empty()) line["managers"] = std::move(managers);
  sent_ = read_tables();
  for (const auto& [table, rows] : sent_) {
    JsonArray all;
    for (const auto& [id, row] : rows) all.push_back(row);
    line[table] = std::move(all);
  }
  return dump(line) + "\n";
}

std::optional<std::string> EngineFeed::changes() {
  auto tables = read_tables();
  JsonObject line, removed;
  for (const char* table : {"nodes", "services", "tasks", "networks", "volumes"}) {
    const Rows &before = sent_[table], &after = tables[table];
    JsonArray changed, removed_ids;
    for (const auto& [id, row] : after)
      if (const auto old = before.find(id); old == before.end() || old->second != row) changed.push_back(row);
    for (const auto& [id, row] : before)
      if (!after.contains(id)) removed_ids.push_back(Json(id));
    if (!changed.empty()) line[table] = std::move(changed);
    if (!removed_ids.empty()) removed[table] = std::move(removed_ids);
  }
  sent_ = std::move(tables);
  if (!removed.empty()) line["gone"] = std::move(removed);
  if (line.empty()) return std::nullopt;
  line["now"] = Row::seconds(deps_.loop.wall_now());
  return dump(line) + "\n";
}

}  // namespace panal
