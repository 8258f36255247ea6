// Handles /nodes.
#include "swarm/control/nodes.h"

#include <algorithm>

#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/paths.h"
#include "api/cluster/swarm_writer.h"
#include "api/plugins.h"
#include "base/text.h"
#include "doctor/project_checks.h"
#include "model/cluster_json.h"
#include "node/swarm_info.h"
#include "swarm/control/lookup.h"
#include "swarm/scheduler/left_data_advice.h"
#include "swarm/stacks/home.h"

namespace panal {

// Returns the TLSInfo that all nodes have in a response, which describes the swarm's root CA.
static Json swarm_tls_info(const SwarmNode& swarm) {
  return swarm.manager() ? tls_info(swarm) : Json(JsonObject{});
}

// Returns the node's Engine.Plugins, sorted by type. The devices that the node offers to services are also
// listed as plugins, because Docker's clients show only the fields that they know.
static JsonArray sorted_plugins(const NodeDescription& description) {
  const DeviceOffer& offer = description.device_offer;
  JsonArray plugins = node_plugins(description.volume_plugins);
  const auto add_device = [&](const std::string& name) {
    plugins.push_back(JsonObject{{"Type", "Device"}, {"Name", name}});
  };
  for (const NamedDevice& device : offer.devices)
    add_device(device.name + (device.units.empty() ? " (shared)" : ""));
  for (const std::string& rule : offer.cgroup_rules) add_device(rule + " (cgroup rule)");
  if (offer.privileged) add_device("all (privileged)");
  std::ranges::stable_sort(plugins, {}, [](const Json& plugin) { return str(plugin.at("Type")); });
  return plugins;
}

static Json node_json(const Json& tls, const Manager& manager, const Node& node) {
  Json out = meta_json(node.meta);
  auto& object = out.get_object();
  object["Spec"] = to_json(node.spec);
  const auto& description = node.description;
  object["Description"] = JsonObject{
      {"Hostname", description.hostname},
      {"Platform",
       JsonObject{{"Architecture", uname_architecture(description.architecture)}, {"OS", description.os}}},
      {"Resources",
       JsonObject{{"NanoCPUs", description.nano_cpus}, {"MemoryBytes", description.memory_bytes}}},
      {"Engine", JsonObject{{"EngineVersion", description.engine_version},
                            {"Labels", to_json(description.engine_labels)},
                            {"Plugins", sorted_plugins(description)}}},
      {"TLSInfo", tls}};
  JsonObject& details = object["Description"].get_object();
  if (!description.generic_resources.empty())
    details["Resources"].get_object()["GenericResources"] = to_json(description.generic_resources);
  if (description.device_offer != DeviceOffer{}) details["DeviceOffer"] = to_json(description.device_offer);
  if (description.has_battery) details["HasBattery"] = true;
  object["Status"] = JsonObject{{"State", name_of(node.state)}, {"Addr", node.address}};
  if (!node.message.empty()) object["Status"].get_object()["Message"] = node.message;
  // Only managers have a Raft ID.
  if (node.raft_id != 0) {
    const bool leader = const_cast<Manager&>(manager).replica().leader_id() == node.raft_id;
    // A manager that cannot write its Raft log counts as unreachable. The stored flag is not enough, because
    // it cannot be updated once full disks have caused a loss of quorum.
    const std::string log_error = manager.log_error(node.raft_id);
    const bool reachable = leader || (node.reachable && log_error.empty());
    if (!log_error.empty())
      object["Status"].get_object()["Message"] = "cannot write its Raft log: " + log_error;
    object["ManagerStatus"] =
        JsonObject{{"Reachability", reachable ? "reachable" : "unreachable"}, {"Addr", node.manager_address}};
    if (leader) object["ManagerStatus"].get_object()["Leader"] = true;
  }
  return out;
}

static Task<Result<>> handle_list_nodes(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const NodePathProblems problems(co_await collect_paths(deps));
  // `docker node ls` does not show a node's message, so the docker CLI also gets the failed paths in the
  // engine version.
  const bool is_cli = call.request().header("user-agent").starts_with("Docker-Client/");
  CO_TRY(Filters filters,
         Filters::parse(call.request(), {"id", "label", "node.label", "membership", "name", "role"}));
  CO_TRYV(filters.restrict_to("role", {"worker", "manager"}));
  CO_TRYV(filters.restrict_to("membership", {"accepted", "pending"}));
  const Json tls = swarm_tls_info(deps.swarm);
  JsonArray out;
  for (const auto& [id, node] : manager->store().nodes) {
    // Every node in the store counts as accepted, so the membership "pending" matches none.
    const bool is_match = filters.matches_prefix("id", id) &&
                          filters.matches_prefix("name", node.description.hostname) &&
                          filters.matches_exactly("role", std::string(name_of(node.spec.role))) &&
                          filters.matches_exactly("membership", "accepted") &&
                          filters.matches_labels("label", node.description.engine_labels) &&
                          filters.matches_labels("node.label", node.spec.labels);
    if (!is_match) continue;
    JsonObject& json = out.emplace_back(node_json(tls, *manager, node)).get_object();
    problems.add_message(id, json);
    if (is_cli) problems.add_to_engine_version(id, json);
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_inspect_node(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const NodePathProblems problems(co_await collect_paths(deps));
  CO_TRY(const Node* node, control::find_node(manager->store(), resolve_self(deps, call.arg())));
  Json json = node_json(swarm_tls_info(deps.swarm), *manager, *node);
  problems.add_message(node->meta.id, json.get_object());
  co_return co_await call.reply_json(200, json);
}

// An update replaces the whole node spec, so the role and the availability are required.
static Result<NodeSpec> parse_node_spec(Json json) {
  for (const char* name : {"Role", "Availability"}) {
    const Json* input = json.is_object() ? find_field(json.get_object(), name) : nullptr;
    if (!input || input->is_null() || (input->is_string() && input->get_string().empty()))
      return fail(Code::kInvalid, std::string("invalid ") + name + ": \"\"");
    // from_json() reports a value of the wrong type.
    if (!input->is_string()) continue;
    // The API accepts these values in any letter case, but the decoder knows only the lower-case names.
    const std::string value = lower(str(*input));
    json.get_object()[name] = value;
  }
  return from_json<NodeSpec>(json);
}

static Task<Result<>> handle_update_node(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRY(const uint64_t version, parse_version_param(call.request(), "node"));
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const NodeSpec spec, parse_node_spec(json));
  const std::string name = resolve_self(deps, call.arg());
  CO_TRYV(co_await writer.propose(control::update_node, name, version, spec));
  co_return co_await call.reply(200);
}

// A home that has joined again passes its projects on to its new entry, which then counts while it is down,
// too.
static Result<Command> remove_node_and_keep_homes(const control::Context& context, const std::string& name,
                                                  control::NodeRemoval mode) {
  TRY(Command command, control::remove_node(context, name, mode));
  TRY(const Node* node, control::find_node(context.store, name));
  if (mode != control::NodeRemoval::kForce) TRYV(check_is_no_home(context.store, *node));
  for (const auto& [project, history] : context.store.stacks) {
    if (!history.home || history.home->node_id != node->meta.id) continue;
    if (const Node* rejoined = stacks::find_home_node(context.store, *history.home); rejoined != node)
      command.home_changes.push_back(
          {project, HomeChange::Action::kMove, stacks::make_project_home(*rejoined)});
  }
  return command;
}

static Task<Result<>> handle_remove_node(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  const std::string name = resolve_self(deps, call.arg());
  const auto mode =
      call.request().flag("force") ? control::NodeRemoval::kForce : control::NodeRemoval::kIfDown;
  CO_TRYV(co_await writer.propose(remove_node_and_keep_homes, name, mode));
  co_return co_await call.reply(200);
}

// Responds with what a drain and a removal of the node would leave behind. It changes nothing.
static Task<Result<>> handle_node_volume_warnings(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const Store& store = manager->store();
  CO_TRY(const Node* node, control::find_node(store, resolve_self(deps, call.arg())));
  std::vector<std::string> drain = drain_warnings(store, *node),
                           removal = node_removal_warnings(store, *node);
  if (!stacks::find_projects_at(store, *node).empty()) {
    drain.push_back(describe_home_drain(store, *node));
    removal.push_back(describe_home_removal(store, *node));
  }
  const JsonObject out{{"Drain", json_array(drain)}, {"Remove", json_array(removal)}};
  co_return co_await call.reply_json(200, out);
}

void add_node_routes(Api& api) {
  api.route("GET", "/nodes", Access::kShared, handle_list_nodes);
  api.route("GET", "/nodes/{}", Access::kShared, handle_inspect_node);
  api.route("POST", "/nodes/{}/update", Access::kAdmin, handle_update_node);
  api.route("DELETE", "/nodes/{}", Access::kAdmin, handle_remove_node);
  api.route("GET", "/panal/nodes/{}/volume-warnings", Access::kAdmin, handle_node_volume_warnings);
}

}  // namespace panal
