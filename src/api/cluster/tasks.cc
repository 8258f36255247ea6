// Handles /tasks.
#include <algorithm>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/cluster/common.h"
#include "api/cluster/job_status.h"
#include "api/cluster/spec_view.h"
#include "base/text.h"
#include "model/cluster_json.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/control/lookup.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/volumes/task_rules.h"

namespace panal {

// Returns a suffix for a task's error if repeated failures delay it beyond its restart delay, or else "".
static std::string backoff_note(const ClusterTask& task) {
  if (task.desired_state > TaskState::kRunning ||
      restart_backoff(task.spec.restart, task.failures) <= clamped_duration(task.spec.restart.delay))
    return "";
  const WallTime next = std::chrono::ceil<std::chrono::seconds>(task.not_before);
  return "; backing off after " + std::to_string(task.failures) + " failures, next attempt at " +
         rfc3339(next);
}

// Returns the text for the task's Status.Err, or "". A task that waits for its restart shows the error of its
// predecessor. The docker CLI displays that while it waits for a new service.
static std::string displayed_error(const Manager& manager, const ClusterTask& task) {
  if (is_stranded(manager.store(), task)) return "node is down";
  if (std::string hold = describe_restore_hold(manager.store(), task); !hold.empty()) return hold;
  if (std::string note = volume_task_note(manager.store(), task); !note.empty() && task.status.error.empty())
    return note;
  // `attempt` counts the earlier restarts of the slot, so 0 means that no predecessor has failed.
  if (!task.status.error.empty() || task.attempt == 0 || task.status.state > TaskState::kPending)
    return task.status.error;
  // The predecessor is the last task that ended in the same slot, or on the same node for a global service,
  // whose tasks have slot 0.
  const ClusterTask* last = nullptr;
  for (const auto& id : manager.store().indexes.tasks_by_service(task.service_id)) {
    const ClusterTask& other = *manager.store().task(id);
    if (other.slot == task.slot && is_terminal(other.status.state) &&
        (task.slot != 0 || other.node_id == task.node_id) && (!last || last->status.time < other.status.time))
      last = &other;
  }
  return last ? last->status.error + backoff_note(task) : "";
}

static std::string_view desired_state_of(const Store& store, const ClusterTask& task) {
  return is_stranded(store, task) ? name_of(TaskState::kShutdown) : displayed_desired_state(task);
}

// Renders a network in SwarmKit's format, as a task's NetworksAttachments contain it. GET /networks has
// another format (see api/networks/networks.cc).
static Json network_json(const ClusterNetwork& stored) {
  const Network& network = stored.network;
  JsonObject driver{{"Name", network.driver}};
  if (!network.options.empty()) driver["Options"] = to_json(network.options);
  JsonArray pools;
  for (const auto& pool : network.pools) {
    JsonObject config{{"Subnet", pool.subnet}};
    if (!pool.ip_range.empty()) config["Range"] = pool.ip_range;
    if (!pool.gateway.empty()) config["Gateway"] = pool.gateway;
    pools.push_back(std::move(config));
  }
  const JsonObject ipam_driver{{"Name", "default"}};
  JsonObject spec{{"Name", network.name},
                  {"Labels", to_json(network.labels)},
                  {"DriverConfiguration", driver},
                  {"IPAMOptions", JsonObject{{"Driver", network.ingress ? JsonObject{} : ipam_driver}}},
                  {"Ingress", network.ingress},
                  {"Scope", "swarm"}};
  if (network.enable_ipv6) spec["IPv6Enabled"] = true;
  if (network.internal) spec["Internal"] = true;
  if (network.attachable) spec["Attachable"] = true;

  if (spans_nodes(stored)) {
    auto options = network.options;
    options["com.docker.network.driver.overlay.vxlanid_list"] = std::to_string(wire_vni(stored.vni));
    driver["Options"] = to_json(options);
  }
  Json out = meta_json(stored.meta);
  out.get_object()["Spec"] = std::move(spec);
  out.get_object()["DriverState"] = std::move(driver);
  out.get_object()["IPAMOptions"] = JsonObject{{"Driver", ipam_driver}, {"Configs", pools}};
  return out;
}

static Json task_json(const Manager& manager, const ClusterTask& task) {
  Json out = meta_json(task.meta);
  auto& object = out.get_object();
  object["Labels"] = JsonObject{};
  object["Spec"] = task_spec_view(task.spec, manager.store().service(task.service_id));
  object["ServiceID"] = task.service_id;
  // Docker numbers a job's slots from 0, and its CLI relies on that.
  if (const uint64_t slot = task.belongs_to_job && task.slot ? task.slot - 1 : task.slot)
    object["Slot"] = slot;
  if (task.belongs_to_job) object["JobIteration"] = JsonObject{{"Index", job_iteration(task.spec_version)}};
  if (!task.node_id.empty()) object["NodeID"] = task.node_id;
  JsonObject status{{"Timestamp", rfc3339(task.status.time)},
                    {"State", name_of(task.status.state)},
                    {"Message", task.status.message}};
  if (!task.volume_warning.empty()) status["Message"] = task.status.message + "; " + task.volume_warning;
  // Err is the only text that `service ps` shows, so it has the warning unless there is an error.
  const std::string error = displayed_error(manager, task);
  if (!error.empty() || !task.volume_warning.empty())
    status["Err"] = error.empty() ? task.volume_warning : error;
  if (!task.status.container_id.empty())
    status["ContainerStatus"] = JsonObject{{"ContainerID", task.status.container_id},
                                           {"PID", task.status.pid},
                                           {"ExitCode", task.status.exit_code.value_or(0)}};
  JsonObject& port_status = status["PortStatus"].emplace_object();
  if (!task.status.ports.empty()) port_status["Ports"] = to_json(task.status.ports);
  object["Status"] = status;
  object["DesiredState"] = desired_state_of(manager.store(), task);
  JsonArray attachments;
  for (const auto& attachment : task.networks) {
    const auto* network = manager.store().network(attachment.network_id);
    const Json view = network ? network_json(*network) : Json(JsonObject{{"ID", attachment.network_id}});
    JsonArray addresses;
    if (!attachment.address.empty()) addresses.push_back(Json(attachment.address));
    attachments.push_back(JsonObject{{"Network", view}, {"Addresses", addresses}});
  }
  if (!attachments.empty()) object["NetworksAttachments"] = attachments;
  if (!task.generic_resources.empty()) object["GenericResources"] = to_json(task.generic_resources);
  if (!task.devices.empty()) object["Devices"] = to_json(task.devices);
  object["Volumes"] = nullptr;  // CSI volumes are not supported
  return out;
}

// Parses the values of the desired-state filter. An empty result selects all tasks.
static Result<std::set<TaskState>> desired_states(const Filters& filters) {
  std::set<TaskState> states;
  for (const auto& name : filters.get("desired-state")) {
    if (name.empty()) continue;
    TaskState state{};
    if (!from_name(lower(name), state))
      return fail(Code::kInvalid, "Invalid desired-state filter: '" + name + "'");
    states.insert(state);
  }
  return states;
}

// Applies one value of the desired-state filter. "accepted" selects the tasks that should run but do not run
// yet, and "running" omits the tasks of a job that have ended.
// A stranded task counts as shut down, and so does one that is being removed.
static bool has_desired_state(const Store& store, const ClusterTask& task, TaskState state) {
  if (is_stranded(store, task)) return state == TaskState::kShutdown;
  if (state == TaskState::kAccepted)
    return task.desired_state == TaskState::kRunning && task.status.state < TaskState::kRunning;
  if (state == TaskState::kRunning && task.belongs_to_job)
    return task.desired_state == state && !is_terminal(task.status.state);
  return displayed_desired_state(task) == name_of(state) ||
         (state == TaskState::kShutdown && task.desired_state == TaskState::kRemove);
}

static Task<Result<>> handle_list_tasks(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Filters filters,
         Filters::parse(call.request(), {"desired-state", "id", "label", "name", "node", "service",
                                         "_up-to-date", "runtime"}));
  // The node filter accepts an ID, a prefix of an ID, a hostname or "self".
  const auto matches_node = [&](const ClusterTask& task) {
    return filters.matches_any("node", [&](const std::string& input) {
      const std::string v = resolve_self(deps, input);
      const Node* node = manager->store().node(task.node_id);
      return task.node_id == v || (node && node->description.hostname == v) ||
             (!v.empty() && task.node_id.starts_with(v));
    });
  };
  // The tasks of a removed stack match by their container labels.
  const auto labels_of = [&](const ClusterTask& task) {
    const Service* service = manager->store().service(task.service_id);
    return service ? service->spec.labels : task.spec.container.labels;
  };
  // An unknown node is an error, unless tasks still refer to that ID.
  for (const auto& name : filters.get("node"))
    if (const auto node = control::find_node(manager->store(), resolve_self(deps, name));
        !node && node.error().code == Code::kNotFound)
      if (manager->store().indexes.tasks_by_node(name).empty()) co_return std::unexpected(node.error());
  const access::Rights rights = rights_of(deps, call.user);
  Index::Ids service_tasks;  // a service filter avoids a scan of all tasks
  for (const auto& name : filters.get("service")) {
    CO_TRY(const Service* service, rights.find_service(manager->store(), name));
    const auto& tasks = manager->store().indexes.tasks_by_service(service->meta.id);
    service_tasks.insert(tasks.begin(), tasks.end());
  }
  CO_TRY(const auto states, desired_states(filters));
  JsonArray out;
  const auto add_if_matching = [&](const std::string& id, const ClusterTask& task) {
    if (is_attachment(task) || !rights.sees(task)) return;
    const Service* service = manager->store().service(task.service_id);
    const std::string name =
        task.service_name + "." + (task.slot ? std::to_string(task.slot) : task.node_id) + "." + id;
    // The docker CLI sends this undocumented filter to follow an update. It selects the tasks that have the
    // service's current spec.
    if (filters.has("_up-to-date") && (!service || task.spec_version != service->spec_version)) return;
    const bool state = states.empty() || std::ranges::any_of(states, [&](TaskState v) {
                         return has_desired_state(manager->store(), task, v);
                       });
    if (state && matches_node(task) && filters.matches_labels("label", labels_of(task)) &&
        filters.matches_exactly("runtime", "container") && filters.matches_prefix("id", id) &&
        filters.matches_any(
            "name", [&](const std::string& v) { return name.starts_with(v) || task.service_name == v; }))
      out.push_back(task_json(*manager, task));
  };
  if (filters.has("service"))
    for (const auto& id : service_tasks) add_if_matching(id, *manager->store().task(id));
  else
    for (const auto& [id, task] : manager->store().tasks) add_if_matching(id, task);
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_task(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const ClusterTask* task, control::find_task(manager->store(), call.arg()));
  co_return co_await call.reply_json(200, task_json(*manager, *task));
}

void add_task_routes(Api& api) {
  api.route("GET", "/tasks", Access::kRead, handle_list_tasks);
  api.route("GET", "/tasks/{}", {Access::kRead, Subject::kTask}, handle_inspect_task);
}

}  // namespace panal
