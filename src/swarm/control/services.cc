#include "swarm/control/services.h"

#include "base/text.h"
#include "container/api_label.h"
#include "store/rules.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/lookup.h"
#include "swarm/control/service_validation.h"
#include "swarm/control/service_volumes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/policy/rebalance.h"
#include "swarm/spec/policies.h"

namespace panal::control {

static void fill_update_defaults(std::optional<UpdateConfig>& config) {
  if (!config) return;
  if (!config->order.is_set()) config->order = UpdateOrder::kStopFirst;
  if (!config->failure_action.is_set()) config->failure_action = FailureAction::kPause;
}

void normalize_service_spec(const Context& context, ServiceSpec& spec) {
  fill_update_defaults(spec.update);
  fill_update_defaults(spec.rollback);
  if (!spec.endpoint_mode.is_set()) spec.endpoint_mode = EndpointMode::kVip;
  for (PortConfig& port : spec.ports) {
    port.protocol = port.protocol.empty() ? "tcp" : lower(port.protocol);
    port.mode =
        port.mode.is_set() ? OpenEnum<PublishMode>::parse(lower(port.mode.name())) : PublishMode::kIngress;
  }

  TaskSpec& task = spec.task;
  if (!task.restart.condition.is_set()) task.restart.condition = RestartCondition::kAny;
  task.devices = requested_devices(spec).value_or(TaskDevices{});   // validate_service() reports the error
  task.has_read_api = wants_read_api(spec.labels).value_or(false);  // Likewise.
  if (task.runtime.empty()) task.runtime = "container";
  for (Mount& mount : task.container.mounts) mount.type = mount.type.empty() ? "bind" : lower(mount.type);
  if (lower(task.container.isolation) == "default") task.container.isolation.clear();
  std::erase(task.placement.spread, "");  // a preference without a Spread

  for (NetworkAttachment& attachment : task.networks) {
    const Network* local = context.local_network(attachment.target);
    if (local && is_predefined_network(local->name)) attachment.target = local->name;
  }
  // A service with HTTP routes but no overlay network joins one on which the ingress proxies can reach it.
  task.joins_http_network = needs_http_network(context.store, spec);
}

ServiceSpec with_network_ids(const Store& store, ServiceSpec spec) {
  for (NetworkAttachment& attachment : spec.task.networks)
    if (const ClusterNetwork* network = find_network(store, attachment.target))
      attachment.target = network->meta.id;
  return spec;
}

Result<Service> new_service(const Context& context, ServiceSpec spec) {
  TRYV(validate_service(context, spec, nullptr));
  Service service;
  service.meta.id = context.entropy.swarm_id();
  set_initial_spec(service, with_network_ids(context.store, std::move(spec)), context.now);
  return service;
}

Result<Command> create_service(const Context& context, const Service& service) {
  TRYV(check_service_spec(context, service.spec, /*service_id=*/""));
  Command command = creation(context, Kind::kService, service);
  // The same command creates the missing cluster volumes and the network of the HTTP ingress, if needed.
  TRYV(add_volume_changes(context, service.spec, nullptr, SpecOrigin::kRequest, command));
  return with_http_network(context, std::move(command));
}

Result<Command> update_service(const Context& context, const std::string& name, const ServiceUpdate& update) {
  TRY(const Service* current, find_service(context.store, name));
  if (!update.spec && !current->previous)
    return failed_precondition("service " + current->spec.name + " does not have a previous spec");
  const ServiceSpec& spec = update.spec ? *update.spec : *current->previous;
  TRYV(validate_service(context, spec, current));

  // Both specs use network IDs, so that a change of notation does not replace the tasks.
  Service service = *current;
  service.spec = with_network_ids(context.store, current->spec);
  change_spec(service, with_network_ids(context.store, spec),
              update.spec ? SpecChange::kUpdate : SpecChange::kRollback, context.now);
  if (!update.registry_auth.empty())
    service.registry_auth = update.registry_auth;
  else if (update.uses_previous_auth)
    service.registry_auth = current->previous_auth;
  TRY(Command command, replacement(context, Kind::kService, std::move(service), update.version));
  const SpecOrigin origin = !update.spec           ? SpecOrigin::kRollback
                            : update.is_deployment ? SpecOrigin::kDeployment
                                                   : SpecOrigin::kRequest;
  TRYV(add_volume_changes(context, spec, current, origin, command));
  return with_http_network(context, std::move(command));
}

Result<Command> rebalance_service(const Context& context, const std::string& name) {
  TRY(const Service* current, find_service(context.store, name));
  TRYV(check_rebalanceable(context.store, *current));
  Service service = *current;
  service.rebalance = RebalanceStatus{.started = context.now};
  return replacement(context, Kind::kService, std::move(service), current->meta.version);
}

Result<Command> remove_service(const Context& context, const std::string& name) {
  TRY(const Service* service, find_service(context.store, name));
  return removal(context, Kind::kService, service->meta.id);
}

}  // namespace panal::control
