#include "api/import/swarm_objects.h"

#include "api/cluster/common.h"
#include "api/cluster/spec_view.h"
#include "api/import/local_objects.h"
#include "api/networks/network_inspect.h"
#include "base/json_path.h"
#include "model/cluster_json.h"
#include "store/rules.h"
#include "swarm/control/networks.h"
#include "swarm/control/nodes.h"
#include "swarm/control/secrets.h"
#include "swarm/control/services.h"
#include "swarm/orchestrator/service_slots.h"

namespace panal {

static Result<Command> import_node(const control::Context& context, const std::string& id, const Json& json) {
  TRY(const NodeSpec spec, from_json<NodeSpec>(object_at(json, {"Spec"})));
  if (const Node* node = context.store.node(id))
    return control::update_node(context, id, node->meta.version, spec);
  Node node;
  node.meta.id = id;
  node.spec = spec;
  node.description.hostname = string_at(json, {"Description", "Hostname"});
  return control::creation(context, Kind::kNode, std::move(node));
}

static Result<Command> import_swarm_network(const control::Context& context, const std::string& id,
                                            const Json& json) {
  TRY(const Network inspected, decode_inspected_network(json));
  TRY(ClusterNetwork network, control::new_network(context, inspected));
  network.meta.id = id;
  network.network.created = inspected.created;
  return control::create_network(context, std::move(network));
}

static Result<Command> import_secret(const control::Context& context, Kind kind, const std::string& id,
                                     const Json& json) {
  if (!string_at(json, {"Spec", "Driver", "Name"}).empty())
    return fail(Code::kUnsupported, "secret drivers are not supported");
  TRY(Command command,
      control::create_secret(context, kind,
                             {.name = string_at(json, {"Spec", "Name"}),
                              .data = string_at(json, {"Spec", "Data"}),
                              .labels = string_map_at(json, {"Spec", "Labels"}),
                              .template_driver = string_at(json, {"Spec", "Templating", "Name"})}));
  Change& creation = command.changes.front();
  creation.id = id;
  std::get<SecretObject>(*creation.object).meta.id = id;
  return command;
}

// Keeps the dynamic ports, and the virtual IPs that are still free. The allocator replaces the others.
static Result<> keep_endpoint(const Store& store, const Json& json, Service& service) {
  TRY(service.ports, from_json<std::vector<PortConfig>>(array_at(json, {"Endpoint", "Ports"})));
  TRY(service.vips, from_json<std::vector<VirtualIp>>(array_at(json, {"Endpoint", "VirtualIPs"})));
  std::erase_if(service.vips, [&store](const VirtualIp& vip) {
    const ClusterNetwork* found = store.network(vip.network_id);
    if (!found || vip.address.empty()) return true;
    Network network = found->network;
    network.id = vip.network_id;
    const auto host = [](const std::string& address) { return address.substr(0, address.find('/')); };
    return std::ranges::count(allocated_addresses(store, network), host(vip.address), host) > 0;
  });
  return {};
}

// The scheduler keeps a task on the node that it already has.
static ClusterTask make_imported_task(const control::Context& context, const Service& service,
                                      const Json& json) {
  ClusterTask task = make_task({}, service, context.entropy.swarm_id(), context.now);
  task.slot = static_cast<uint64_t>(int_at(json, {"Slot"}));
  task.node_id = string_at(json, {"NodeID"});
  task.verdict = Verdict::kPassed;
  const std::string state = string_at(json, {"State"});
  if (state != "complete" && state != "failed") return task;
  task.status.state = state == "complete" ? TaskState::kComplete : TaskState::kFailed;
  task.status.message = "finished before the migration";
  task.attempt = service.spec.task.restart.max_attempts;
  task.serving = false;
  return task;
}

static Result<Command> import_service(const control::Context& context, const std::string& id,
                                      const Json& json) {
  TRY(ServiceSpec spec, parse_service_spec(context, object_at(json, {"Spec"})));
  TRY(Service service, control::new_service(context, std::move(spec)));
  service.meta.id = id;
  service.registry_auth = string_at(json, {"RegistryAuth"});
  // An unusable previous spec only means that there is nothing to roll back to.
  if (const JsonObject& previous = object_at(json, {"PreviousSpec"}); !previous.empty())
    if (auto parsed = parse_service_spec(context, previous)) {
      service.previous = std::move(*parsed);
      service.previous_auth = service.registry_auth;
    }
  TRYV(keep_endpoint(context.store, json, service));

  TRY(Command command, control::create_service(context, service));
  // The services share one command, in which two of them could create the same network or volume.
  if (command.changes.size() > 1)
    return fail(Code::kUnsupported, "it requests a cluster volume or a route of Panal's HTTP ingress");
  for (const Json& task : array_at(json, {"Tasks"}))
    if (context.store.node(string_at(task, {"NodeID"})))
      command.put(Kind::kTask, make_imported_task(context, service, task));
  return command;
}

Result<Command> import_swarm_object(const control::Context& context, Kind kind, const Json& json) {
  const std::string id = string_at(json, {kind == Kind::kNetwork ? "Id" : "ID"});
  TRYV(check_swarm_id(id));
  if (kind == Kind::kService) return import_service(context, id, json);
  TRY(Command command, kind == Kind::kNode      ? import_node(context, id, json)
                       : kind == Kind::kNetwork ? import_swarm_network(context, id, json)
                                                : import_secret(context, kind, id, json));
  // The store takes a new object's creation time from the command.
  if (const WallTime created = decode_inspected_time(json, "CreatedAt"); created != WallTime{})
    command.time = std::min(created, context.now);
  return command;
}

}  // namespace panal
