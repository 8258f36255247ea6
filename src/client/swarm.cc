#include "client/swarm.h"

#include "client/daemon_release.h"
#include "model/loopback_ports.h"
#include "model/service_request.h"
#include "model/task_devices_json.h"

namespace panal::client {

template <class T>
static Result<std::vector<T>> fetch_list(const Client& client, Query query, const Filters& filters) {
  return decode_list_response<T>(client.get(query.add_filters(filters).target()));
}

// Returns the query that updates an object. It names the version that was read, so that the daemon rejects
// the update if the object has changed since.
static Query update_query(std::string_view collection, const SwarmObject& object) {
  return Query(object_path(collection, object.id, "update")).add("version", object.version);
}

Result<> check_loopback_ports_supported(const Client& client) {
  return require_panal(client, "service ports on 127.0.0.1 or ::1");
}

static Result<> check_spec_supported(const Client& client, Json spec) {
  return has_loopback_ports(take_service_spec(spec)) ? check_loopback_ports_supported(client) : Result<>{};
}

ServiceApi Client::services() const { return ServiceApi(*this); }

Result<std::vector<ServiceInfo>> ServiceApi::list(const Filters& filters) const {
  return fetch_list<ServiceInfo>(client_, Query("/services"), filters);
}

Result<std::vector<ServiceInfo>> ServiceApi::list_with_status(const Filters& filters) const {
  return fetch_list<ServiceInfo>(client_, Query("/services").add("status", "true"), filters);
}

Result<ServiceInfo> ServiceApi::inspect(const std::string& name) const {
  return decode_response<ServiceInfo>(client_.get(object_path("services", name)));
}

Result<Json> ServiceApi::inspect_raw(const std::string& name) const {
  return client_.get(Query(object_path("services", name)).add("insertDefaults", "true").target());
}

Result<WriteResult> ServiceApi::create(const JsonObject& spec, const Headers& auth) const {
  TRYV(check_spec_supported(client_, spec));
  return decode_response<WriteResult>(client_.post("/services/create", spec, auth));
}

Result<WriteResult> ServiceApi::update(const SwarmObject& service, const JsonObject& spec,
                                       const ServiceUpdateOptions& options) const {
  TRYV(check_spec_supported(client_, spec));
  Query query = update_query("services", service);
  if (options.auth.empty()) query.add("registryAuthFrom", "spec");
  if (options.rollback) query.add("rollback", "previous");
  return decode_response<WriteResult>(client_.post(query.target(), spec, options.auth));
}

Result<> ServiceApi::remove(const std::string& name) const {
  return client_.remove(object_path("services", name));
}

Result<std::string> ServiceApi::rebalance(const std::string& name) const {
  TRY(const Json response, client_.post(object_path("services", name, "rebalance"), JsonObject{}));
  return WriteResult::decode(response).id;
}

Result<WorkloadVerdict> ServiceApi::verdict(const std::string& id) const {
  TRY(const Json response, client_.get("/panal/services/" + url_encode(id) + "/verdict"));
  return from_json<WorkloadVerdict>(response);
}

Result<> ServiceApi::logs(const std::string& name, const LogOptions& options, const BodySink& sink) const {
  return client_.stream("GET", options.to_target(object_path("services", name, "logs")), sink);
}

TaskApi Client::tasks() const { return TaskApi(*this); }

Result<std::vector<TaskInfo>> TaskApi::list(const Filters& filters) const {
  return fetch_list<TaskInfo>(client_, Query("/tasks"), filters);
}

Result<std::vector<TaskInfo>> TaskApi::list_up_to_date(const std::string& service) const {
  return list(Filters().add("service", service).add("_up-to-date", "true"));
}

Result<TaskInfo> TaskApi::inspect(const std::string& id) const {
  return decode_response<TaskInfo>(inspect_raw(id));
}

Result<Json> TaskApi::inspect_raw(const std::string& id) const {
  return client_.get(object_path("tasks", id));
}

Result<> TaskApi::logs(const std::string& id, const LogOptions& options, const BodySink& sink) const {
  return client_.stream("GET", options.to_target(object_path("tasks", id, "logs")), sink);
}

NodeApi Client::nodes() const { return NodeApi(*this); }

Result<std::vector<NodeInfo>> NodeApi::list(const Filters& filters) const {
  return fetch_list<NodeInfo>(client_, Query("/nodes"), filters);
}

Result<NodeInfo> NodeApi::inspect(const std::string& name) const {
  return decode_response<NodeInfo>(inspect_raw(name));
}

Result<Json> NodeApi::inspect_raw(const std::string& name) const {
  return client_.get(object_path("nodes", name));
}

Result<> NodeApi::update(const SwarmObject& node, const JsonObject& spec) const {
  constexpr int kMaxAttempts = 3;
  SwarmObject base = node;
  for (int attempt = 1;; ++attempt) {
    const auto posted = client_.post(update_query("nodes", base).target(), spec);
    if (posted) return {};
    const auto current = inspect(node.id);
    const bool has_only_status_changed =
        current && current->version != base.version && current->spec == base.spec;
    if (!has_only_status_changed || attempt == kMaxAttempts) return fail(posted.error());
    base.version = current->version;
  }
}

Result<> NodeApi::remove(const std::string& name, bool force) const {
  return client_.remove(Query(object_path("nodes", name)).add_flag("force", force).target());
}

Result<Json> NodeApi::volume_warnings(const std::string& name) const {
  return client_.get("/panal/nodes/" + url_encode(name) + "/volume-warnings");
}

Result<NodeUpgradeInfo> NodeApi::inspect_upgrade(const std::string& id) const {
  return decode_response<NodeUpgradeInfo>(client_.get("/panal/nodes/" + url_encode(id) + "/upgrade"));
}

Result<> NodeApi::upload_release(const std::string& id, int input_fd, const std::string& sha256) const {
  Query query("/panal/nodes/" + url_encode(id) + "/release");
  return client_.upload("PUT", query.add("sha256", sha256).target(), input_fd, {});
}

Result<> NodeApi::start_upgrade(const std::string& id, const std::string& sha256,
                                const std::string& unlock_key) const {
  Query query("/panal/nodes/" + url_encode(id) + "/upgrade");
  TRYV(client_.post(query.add("sha256", sha256).target(), JsonObject{{"UnlockKey", unlock_key}}));
  return {};
}

SecretApi Client::secrets() const { return {*this, "secrets"}; }

SecretApi Client::configs() const { return {*this, "configs"}; }

Result<std::vector<SecretInfo>> SecretApi::list(const Filters& filters) const {
  return fetch_list<SecretInfo>(client_, Query("/" + collection_), filters);
}

Result<SecretInfo> SecretApi::inspect(const std::string& name) const {
  return decode_response<SecretInfo>(inspect_raw(name));
}

Result<Json> SecretApi::inspect_raw(const std::string& name) const {
  return client_.get(object_path(collection_, name));
}

Result<std::string> SecretApi::create(const JsonObject& spec) const {
  TRY(const Json response, client_.post("/" + collection_ + "/create", spec));
  return WriteResult::decode(response).id;
}

Result<> SecretApi::update(const SwarmObject& object, const JsonObject& spec) const {
  TRYV(client_.post(update_query(collection_, object).target(), spec));
  return {};
}

Result<> SecretApi::roll_back(const SwarmObject& object) const {
  TRYV(client_.post(update_query(collection_, object).add("rollback", "previous").target(), object.spec));
  return {};
}

Result<> SecretApi::remove(const std::string& name) const {
  return client_.remove(object_path(collection_, name));
}

SwarmApi Client::swarm() const { return SwarmApi(*this); }

Result<SwarmInfo> SwarmApi::inspect() const { return decode_response<SwarmInfo>(client_.get("/swarm")); }

Result<LocalNodeInfo> SwarmApi::local_node() const {
  return decode_response<LocalNodeInfo>(client_.get("/info"));
}

Result<std::string> SwarmApi::init(const JsonObject& request) const {
  TRY(const Json node_id, client_.post("/swarm/init", request));
  return str(node_id);
}

Result<> SwarmApi::join(const JsonObject& request) const {
  TRYV(client_.post("/swarm/join", request));
  return {};
}

Result<> SwarmApi::leave(bool force) const {
  TRYV(client_.call("POST", Query("/swarm/leave").add_bool("force", force).target()));
  return {};
}

Result<> SwarmApi::update(const SwarmObject& swarm, const JsonObject& spec, SwarmRotation rotation) const {
  Query query("/swarm/update");
  query.add("version", swarm.version);
  if (rotation == SwarmRotation::kWorkerToken) query.add("rotateWorkerToken", "true");
  if (rotation == SwarmRotation::kManagerToken) query.add("rotateManagerToken", "true");
  if (rotation == SwarmRotation::kUnlockKey) query.add("rotateManagerUnlockKey", "true");
  TRYV(client_.post(query.target(), spec));
  return {};
}

Result<std::string> SwarmApi::unlock_key() const {
  TRY(const Json response, client_.get("/swarm/unlockkey"));
  return string_at(response, {"UnlockKey"});
}

Result<> SwarmApi::unlock(std::string_view key) const {
  TRYV(client_.post("/swarm/unlock", JsonObject{{"UnlockKey", key}}));
  return {};
}

Result<std::vector<std::string>> SwarmApi::add_manager_address(const std::string& address) const {
  TRY(const Json response, client_.post("/swarm/addresses", JsonObject{{"ManagerAddr", address}}));
  std::vector<std::string> warnings;
  for (const Json& warning : array_at(response, {"Warnings"})) warnings.push_back(str(warning));
  return warnings;
}

Result<> SwarmApi::update_addresses(const NodeAddresses& addresses) const {
  TRYV(client_.post("/swarm/addresses", JsonObject{{"ListenAddr", addresses.listen},
                                                   {"AdvertiseAddr", addresses.advertise},
                                                   {"DataPathAddr", addresses.data_path}}));
  return {};
}

Result<> SwarmApi::back_up(const BodySink& sink) const {
  return client_.stream("POST", "/panal/swarm/backup", sink);
}

Result<> SwarmApi::restore(const std::string& backup, const NodeAddresses& addresses) const {
  Query query("/swarm/restore");
  query.add("listen", addresses.listen)
      .add("advertise", addresses.advertise)
      .add("datapath", addresses.data_path);
  TRYV(client_.call("POST", query.target(), backup));
  return {};
}

Result<> check_service_devices_supported(const Client& client) {
  return require_panal(client, "devices and privileged mode in services");
}

Result<std::vector<DeviceOffer>> list_device_offers(const Client& client) {
  TRY(const Json nodes, client.get("/nodes"));
  std::vector<DeviceOffer> offers;
  for (const Json& node : array_at(nodes, {})) {
    TRY(DeviceOffer offer, from_json<DeviceOffer>(object_at(node, {"Description", "DeviceOffer"})));
    offers.push_back(std::move(offer));
  }
  return offers;
}

}  // namespace panal::client
