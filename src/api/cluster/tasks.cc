// /tasks.
#include <algorithm>

#include "api/api.h"
#include "api/cluster/common.h"
#include "api/cluster/job_status.h"
#include "api/cluster/spec_view.h"
#include "base/text.h"
#include "model/cluster_json.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

Result<const ClusterTask*> find_task(const Manager& m, const std::string& name) {
  if (const ClusterTask* t = m.store().task(name)) return t;
  const ClusterTask* prefix = nullptr;
  int matches = 0;
  const auto& tasks = m.store().tasks;
  for (auto it = tasks.lower_bound(name); !name.empty() && it != tasks.end() && it->first.starts_with(name);
       ++it)
    prefix = &it->second, ++matches;
  if (matches == 1) return prefix;
  if (matches > 1)
    return fail(Code::kInvalid, "rpc error: code = Unknown desc = task " + name + " is ambiguous (" +
                                    std::to_string(matches) + " matches found)");
  return fail(Code::kNotFound, "task " + name + " not found");
}

static std::string backoff_note(const ClusterTask& t) {
  if (t.desired > TaskState::kRunning ||
      restart_backoff(t.spec.restart, t.failures) <= span(t.spec.restart.delay))
    return "";
  const WallTime next = std::chrono::ceil<std::chrono::seconds>(t.not_before);
  return "; backing off after " + std::to_string(t.failures) + " failures, next attempt at " + rfc3339(next);
}

// While a slot waits for its next try, what the last one came to: the stock client shows it to whoever has
// just created the service.
static std::string error_of(const Manager& m, const ClusterTask& t) {
  if (is_stranded(m.store(), t)) return "node is down";
  if (!t.status.error.empty() || t.attempt == 0 || t.status.state > TaskState::kPending)
    return t.status.error;
  const ClusterTask* last = nullptr;
  for (const auto& id : m.store().by.tasks_of(t.service_id)) {
    const ClusterTask& other = *m.store().task(id);
    if (other.slot == t.slot && terminal(other.status.state) && (t.slot != 0 || other.node_id == t.node_id) &&
        (!last || last->status.time < other.status.time))
      last = &other;
  }
  return last ? last->status.error + backoff_note(t) : "";
}

static std::string_view desired_state_of(const Store& store, const ClusterTask& t) {
  return is_stranded(store, t) ? name_of(TaskState::kShutdown) : wish_of(t);
}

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

static Json task_json(const Manager& m, const ClusterTask& t) {
  Json out = meta_json(t.meta);
  auto& o = out.get_object();
  o["Labels"] = JsonObject{};
  o["Spec"] = task_spec_view(t.spec, m.store().service(t.service_id));
  o["ServiceID"] = t.service_id;
  // Docker counts a job's slots from 0, and its client by them.
  if (const uint64_t slot = t.job && t.slot ? t.slot - 1 : t.slot) o["Slot"] = slot;
  if (t.job) o["JobIteration"] = JsonObject{{"Index", iteration_of(t.spec_version)}};
  if (!t.node_id.empty()) o["NodeID"] = t.node_id;
  JsonObject status{{"Timestamp", rfc3339(t.status.time)},
                    {"State", name_of(t.status.state)},
                    {"Message", t.status.message}};
  if (const std::string error = error_of(m, t); !error.empty()) status["Err"] = error;
  if (!t.status.container_id.empty())
    status["ContainerStatus"] = JsonObject{{"ContainerID", t.status.container_id},
                                           {"PID", t.status.pid},
                                           {"ExitCode", t.status.exit_code.value_or(0)}};
  JsonArray ports;
  for (const auto& p : t.status.ports) ports.push_back(to_json(p));
  status["PortStatus"] = ports.empty() ? Json(JsonObject{}) : Json(JsonObject{{"Ports", ports}});
  o["Status"] = status;
  o["DesiredState"] = desired_state_of(m.store(), t);
  JsonArray attachments;
  for (const auto& n : t.networks) {
    const auto* network = m.store().network(n.network_id);
    const Json shown = network ? network_json(*network) : Json(JsonObject{{"ID", n.network_id}});
    JsonArray addresses;
    if (!n.address.empty()) addresses.push_back(Json(n.address));
    attachments.push_back(JsonObject{{"Network", shown}, {"Addresses", addresses}});
  }
  if (!attachments.empty()) o["NetworksAttachments"] = attachments;
  if (!t.generic_resources.empty()) o["GenericResources"] = to_json(t.generic_resources);
  o["Volumes"] = nullptr;  // of CSI plugins
  return out;
}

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

static bool has_desired_state(const Store& store, const ClusterTask& t, TaskState state) {
  if (is_stranded(store, t)) return state == TaskState::kShutdown;
  if (state == TaskState::kAccepted)
    return t.desired == TaskState::kRunning && t.status.state < TaskState::kRunning;
  if (state == TaskState::kRunning && t.job) return t.desired == state && !terminal(t.status.state);
  return wish_of(t) == name_of(state) || (state == TaskState::kShutdown && t.desired == TaskState::kRemove);
}

static Task<Result<>> list(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const Filters f, Filters::parse(call.request(), {"desired-state", "id", "label", "name", "node",
                                                          "service", "_up-to-date", "runtime"}));
  const auto node_fits = [&](const ClusterTask& t) {
    return f.any("node", [&](const std::string& given) {
      const std::string v = given == "self" ? api.parts().swarm->node_id() : given;
      const Node* n = m->store().node(t.node_id);
      return t.node_id == v || (n && n->description.hostname == v) ||
             (!v.empty() && t.node_id.starts_with(v));
    });
  };
  const auto labels_of = [&](const ClusterTask& t) {  // of what is left of a stack: its containers'
    const Service* s = m->store().service(t.service_id);
    return s ? s->spec.labels : t.spec.container.labels;
  };
  for (const auto& name : f.get("node"))
    if (const auto node = find_node(api, *m, name); !node && node.error().code == Code::kNotFound)
      if (m->store().by.tasks_on(name).empty()) co_return std::unexpected(node.error());
  Index::Ids of_services;  // whoever names a service does not wait for a look at all tasks
  for (const auto& name : f.get("service")) {
    CO_TRY(const Service* service, find_service(*m, name));
    const auto& tasks = m->store().by.tasks_of(service->meta.id);
    of_services.insert(tasks.begin(), tasks.end());
  }
  CO_TRY(const auto states, desired_states(f));
  JsonArray out;
  const auto look = [&](const std::string& id, const ClusterTask& t) {
    if (is_attachment(t)) return;  // places of plain containers, which are nobody's tasks
    const Service* s = m->store().service(t.service_id);
    const std::string name = t.service_name + "." + (t.slot ? std::to_string(t.slot) : t.node_id) + "." + id;
    if (f.has("_up-to-date") && (!s || t.spec_version != s->spec_version)) return;
    const bool state = states.empty() || std::ranges::any_of(states, [&](TaskState v) {
                         return has_desired_state(m->store(), t, v);
                       });
    if (state && node_fits(t) && f.labels("label", labels_of(t)) && f.exact("runtime", "container") &&
        f.any("id", [&](const std::string& v) { return id.starts_with(v); }) &&
        f.any("name", [&](const std::string& v) { return name.starts_with(v) || t.service_name == v; }))
      out.push_back(task_json(*m, t));
  };
  if (f.has("service"))
    for (const auto& id : of_services) look(id, *m->store().task(id));
  else
    for (const auto& [id, t] : m->store().tasks) look(id, t);
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> inspect(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  CO_TRY(const ClusterTask* t, find_task(*m, call.arg()));
  co_await call.http.reply(200, dump(task_json(*m, *t)));
  co_return Result<>{};
}

void add_task_routes(Api& api) {
  api.route("GET", "/tasks", [&api](Call& c) { return list(api, c); });
  api.route("GET", "/tasks/{}", [&api](Call& c) { return inspect(api, c); });
}

}  // namespace panal
