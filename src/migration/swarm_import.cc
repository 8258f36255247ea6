#include "migration/swarm_import.h"

#include <fmt/core.h>

#include "client/networks.h"
#include "client/swarm.h"
#include "migration/docker_swarm.h"
#include "migration/expectations.h"
#include "migration/swarm_slots.h"

namespace panal::migration {

static constexpr Duration kJoinTimeout = 2min;

// Docker's API does not report the addresses with which a node has entered the swarm.
Result<JsonObject> read_membership(const Journal& journal, const Json& info) {
  const std::string path = journal.docker_root + "/swarm/docker-state.json";
  TRY(const std::string text, read_file(path));
  TRY(const Json state, about("file", path, parse_json(text)));
  JsonObject membership{{"PanalNodeID", string_at(info, {"Swarm", "NodeID"})}};
  for (const char* key : {"ListenAddr", "AdvertiseAddr", "DataPathAddr"})
    membership[key] = string_at(state, {key});
  if (str(membership["ListenAddr"]).empty()) membership["ListenAddr"] = "0.0.0.0:2377";
  return membership;
}

Result<> SwarmImport::import_all(const std::string& kind, const JsonArray& objects) const {
  for (const Json& object : objects)
    TRYV(about(kind, display_name(object), panal_.post("/panal/import/" + kind + "s", object)));
  return {};
}

static bool is_paused(const Json& node) { return string_at(node, {"Spec", "Availability"}) == "pause"; }

Result<Json> SwarmImport::create(JsonObject membership, const std::string& unlock_key,
                                 const std::map<std::string, std::string>& secrets) const {
  JsonObject request = std::move(membership);
  for (const char* key : {"Spec", "DefaultAddrPool", "SubnetSize", "DataPathPort"})
    if (const Json* value = find_at(swarm_.cluster, {key})) request[key] = *value;
  request["PanalClusterID"] = id_of(swarm_.cluster);
  request["PanalUnlockKey"] = unlock_key;
  TRYV(panal_.swarm().init(request));

  TRYV(panal_.networks().remove("ingress"));
  TRYV(import_all("network", swarm_.networks));
  JsonArray filled = swarm_.secrets;
  for (Json& secret : filled) secret.at("Spec").as_object()["Data"] = secrets.at(id_of(secret));
  TRYV(import_all("secret", filled));
  TRYV(import_all("config", swarm_.configs));
  JsonArray nodes = swarm_.nodes;
  for (Json& node : nodes)
    if (is_paused(node)) node.at("Spec").as_object()["Availability"] = "active";
  TRYV(import_all("node", nodes));
  TRY(const Json cluster, panal_.get("/swarm"));
  return object_at(cluster, {"JoinTokens"});
}

Result<> SwarmImport::await_nodes() const {
  return retry_until(kJoinTimeout, [this]() -> Result<> {
    TRY(const auto nodes, panal_.nodes().list());
    for (const client::NodeInfo& node : nodes)
      if (node.state != "ready") return fail(Code::kUnavailable, "node " + node.hostname + " is not ready");
    return {};
  });
}

Result<> SwarmImport::create_services(const JsonObject& registry_auth,
                                      const std::map<std::string, std::string>& image_ids) const {
  TRYV(await_nodes());
  JsonArray services = swarm_.services;
  for (Json& service : services) {
    JsonArray tasks;
    for (const Slot& slot : slots_of(service, swarm_.tasks))
      tasks.push_back(
          JsonObject{{"Slot", slot.number}, {"NodeID", slot.node_id}, {"State", slot.final_state}});
    Json& image = service.at("Spec").at("TaskTemplate").at("ContainerSpec").at("Image");
    const std::string auth = string_at(registry_auth, {str(image)});
    if (const auto id = image_ids.find(str(image)); id != image_ids.end()) image = id->second;
    service.as_object()["RegistryAuth"] = auth;
    service.as_object()["Tasks"] = std::move(tasks);
  }
  TRYV(panal_.post("/panal/import/services", JsonObject{{"Services", std::move(services)}}));
  return {};
}

static std::string last_task_error(const Json& service, const JsonArray& tasks) {
  std::string time, error;
  for (const Json& task : tasks)
    if (const std::string message = string_at(task, {"Status", "Err"});
        string_at(task, {"ServiceID"}) == id_of(service) && !message.empty() &&
        string_at(task, {"UpdatedAt"}) > time) {
      time = string_at(task, {"UpdatedAt"});
      error = ": " + message;
    }
  return error;
}

// Returns the number of the service's tasks that have run for kSettleTime. A task that keeps failing never
// has.
static int64_t count_settled_tasks(const Json& service, const JsonArray& tasks) {
  const std::set<std::string> running = running_tasks(service, tasks);
  return std::ranges::count_if(tasks, [&running](const Json& task) {
    return running.contains(id_of(task)) &&
           has_elapsed(std::chrono::system_clock::now(),
                       parse_rfc3339(string_at(task, {"Status", "Timestamp"})).value_or(WallTime{}),
                       kSettleTime);
  });
}

// A service that was failing before is not expected to work.
static int64_t count_expected_tasks(const Json& service, const JsonArray& tasks) {
  if (is_job(service)) return 0;
  const bool has_failed = std::ranges::any_of(tasks, [&service](const Json& task) {
    return string_at(task, {"ServiceID"}) == id_of(service) &&
           string_at(task, {"Status", "State"}) == "failed";
  });
  const int64_t running =
      has_failed ? count_settled_tasks(service, tasks) : std::ssize(running_tasks(service, tasks));
  return std::min(running, std::ssize(slots_of(service, tasks)));
}

SwarmImport::SwarmImport(const Host& host, SwarmInventory swarm)
    : panal_(host.panal()), swarm_(std::move(swarm)) {
  for (const Json& service : swarm_.services)
    expected_tasks_[id_of(service)] = count_expected_tasks(service, swarm_.tasks);
}

Result<> SwarmImport::await_services(Duration timeout) const {
  return retry_until(timeout, [this]() -> Result<> {
    TRY(const JsonArray tasks, read_list(panal_, "/tasks"));
    for (const Json& service : swarm_.services) {
      const int64_t expected = expected_tasks_.at(id_of(service)),
                    settled = count_settled_tasks(service, tasks);
      if (settled < expected)
        return fail(Code::kUnavailable, fmt::format("service {} runs {} of {} tasks{}", display_name(service),
                                                    settled, expected, last_task_error(service, tasks)));
    }
    return {};
  });
}

Result<> SwarmImport::restore_paused_nodes() const {
  for (const Json& node : swarm_.nodes)
    if (is_paused(node)) TRYV(set_availability(panal_, id_of(node), "pause"));
  return {};
}

}  // namespace panal::migration
