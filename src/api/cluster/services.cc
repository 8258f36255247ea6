// Handles /services. POST /services/{id}/rebalance and the field RebalanceStatus are Panal extensions.
#include "api/access/gate.h"
#include "api/body.h"
#include "api/cluster/job_status.h"
#include "api/cluster/service_writes.h"
#include "api/cluster/spec_view.h"
#include "model/cluster_json.h"
#include "swarm/control/lookup.h"
#include "swarm/orchestrator/replica_count.h"

namespace panal {

// ---- Responses

// Returns Endpoint.Spec. Docker leaves it empty until the service needs an address or a port.
static Json endpoint_spec_json(const ServiceSpec& spec) {
  JsonObject out;
  if (!spec.ports.empty() || !spec.task.networks.empty()) out["Mode"] = spec.endpoint_mode.name();
  if (!spec.ports.empty()) out["Ports"] = to_json(spec.ports);
  return out;
}

static Json rebalance_status_json(const RebalanceStatus& status) {
  const bool is_finished = status.completed != WallTime{};
  JsonObject out{{"State", !is_finished             ? "moving"
                           : status.failure.empty() ? "completed"
                                                    : "failed"},
                 {"StartedAt", rfc3339(status.started)},
                 {"Moved", status.moved}};
  if (is_finished) out["CompletedAt"] = rfc3339(status.completed);
  if (!status.failure.empty()) out["Message"] = status.failure;
  return out;
}

static Json service_json(const Manager& manager, const Service& service, bool with_status,
                         Defaults defaults = Defaults::kOmit) {
  Json out = meta_json(service.meta);
  auto& object = out.get_object();
  ServiceSpec spec = control::with_network_ids(manager.store(), service.spec);
  // The autoscaler's count, if it has one, replaces that of the spec.
  spec.replicas = desired_replicas(service);  // clients wait for this many tasks
  object["Spec"] = spec_view(std::move(spec), defaults);
  if (service.previous)
    object["PreviousSpec"] =
        spec_view(control::with_network_ids(manager.store(), *service.previous), Defaults::kOmit);
  JsonObject endpoint;
  endpoint["Spec"] = endpoint_spec_json(service.spec);
  if (!service.ports.empty()) endpoint["Ports"] = to_json(service.ports);
  JsonArray vips;
  for (const auto& v : service.vips)
    vips.push_back(JsonObject{{"NetworkID", v.network_id}, {"Addr", v.address}});
  if (!vips.empty()) endpoint["VirtualIPs"] = vips;
  object["Endpoint"] = endpoint;
  if (service.update) {
    JsonObject update_status{{"State", service.update->state.name()},
                             {"StartedAt", rfc3339(service.update->started)},
                             {"Message", service.update->message}};
    if (service.update->completed != WallTime{})
      update_status["CompletedAt"] = rfc3339(service.update->completed);
    object["UpdateStatus"] = update_status;
  }
  if (service.rebalance) object["RebalanceStatus"] = rebalance_status_json(*service.rebalance);
  if (with_status) {
    const auto [running, desired] = count_replicas(manager.store(), service);
    object["ServiceStatus"] =
        JsonObject{{"RunningTasks", running}, {"DesiredTasks", desired}, {"CompletedTasks", 0}};
  }
  if (is_job(service.spec.mode)) add_job_status(manager.store(), service, object);
  return out;
}

static Task<Result<>> handle_list_services(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(Filters filters, Filters::parse(call.request(), {"id", "label", "mode", "name", "runtime"}));
  CO_TRYV(filters.restrict_to("mode", {"replicated", "global", "replicated-job", "global-job"}));
  track_stack_listing(deps, call, filters);
  const access::Rights rights = rights_of(deps, call.user);
  JsonArray out;
  for (const auto& [id, service] : manager->store().services) {
    const bool is_match = filters.matches_prefix("id", id) &&
                          filters.matches_prefix("name", service.spec.name) &&
                          filters.matches_exactly("mode", mode_name(service.spec.mode)) &&
                          filters.matches_exactly("runtime", "container") &&
                          filters.matches_labels("label", service.spec.labels);
    if (is_match && rights.sees(service))
      out.push_back(service_json(*manager, service, call.request().flag("status")));
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_service(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Service* service, control::find_service(manager->store(), call.arg()));
  const Defaults defaults = call.request().flag("insertDefaults") ? Defaults::kInsert : Defaults::kOmit;
  co_return co_await call.reply_json(200, service_json(*manager, *service, /*with_status=*/false, defaults));
}

// ---- Writes

static Task<Result<>> handle_create_service(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const ServiceWrite written,
         co_await write_new_service(writer, call.request().header("x-registry-auth"), json));
  co_return co_await call.reply_json(
      201, JsonObject{{"ID", written.id}, {"Warnings", null_if_empty(written.warnings)}});
}

static Task<Result<>> handle_update_service(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRY(control::ServiceUpdate update, parse_update_options(call.request()));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const Service* service, writer.find_service(call.arg()));
  update.is_deployment = writer.is_deployment_of(*service);
  CO_TRY(const ServiceWrite written,
         co_await write_service_update(writer, call.arg(), std::move(update), json));
  co_return co_await call.reply_json(200, JsonObject{{"Warnings", null_if_empty(written.warnings)}});
}

// Starts a rebalance and responds at once. Clients follow its progress by inspecting the service.
static Task<Result<>> handle_rebalance_service(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRY(const Command command, co_await writer.propose(control::rebalance_service, call.arg()));
  co_return co_await call.reply_json(200, JsonObject{{"ID", command.changes.front().id}});
}

static Task<Result<>> handle_remove_service(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRYV(co_await writer.propose(control::remove_service, call.arg()));
  co_return co_await call.reply(200);
}

void add_service_routes(Api& api) {
  api.route("GET", "/services", Access::kRead, handle_list_services);
  api.route("POST", "/services/create", Access::kDeploy, handle_create_service);
  api.route("GET", "/services/{}", {Access::kRead, Subject::kService}, handle_inspect_service);
  api.route("POST", "/services/{}/update", {Access::kDeploy, Subject::kService}, handle_update_service);
  api.route("DELETE", "/services/{}", {Access::kDeploy, Subject::kService}, handle_remove_service);
  api.route("POST", "/services/{}/rebalance", {Access::kDeploy, Subject::kService}, handle_rebalance_service);
}

}  // namespace panal
