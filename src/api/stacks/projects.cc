#include "api/stacks/projects.h"

#include "api/access/gate.h"
#include "api/stacks/home_view.h"
#include "api/stacks/revisions.h"
#include "api/stacks/summary.h"
#include "base/fd.h"
#include "base/path.h"
#include "manager/home_poller.h"
#include "store/stack_recorder.h"
#include "swarm/stacks/home_removal.h"
#include "swarm/stacks/rollback.h"

namespace panal::stacks {

static JsonObject project_json(const Store& store, const StackHistory& history) {
  JsonObject out{{"Name", history.meta.id},
                 {"Services", history.count_services(history.latest())},
                 {"Swarm", history.is_swarm_project}};
  if (!history.home) return out;
  const Node* node = find_home_node(store, *history.home);
  JsonArray services;
  if (const RecordedHome* current = history.current_home())
    for (const HomeService& service : current->release.services) services.emplace_back(service.name);
  out["Home"] = JsonObject{{"NodeID", node ? node->meta.id : ""},
                           {"Hostname", node ? node->description.hostname : history.home->hostname},
                           {"Services", std::move(services)}};
  return out;
}

// `compose up` asks for the list, and must work on any node and without a leader.
static Task<Result<>> handle_list_projects(ApiDeps& deps, Call& call) {
  const ManagerPtr manager = deps.swarm.manager();
  if (!manager) co_return co_await call.reply_json(200, JsonArray());
  const access::Rights rights = rights_of(deps, call.user);
  JsonArray projects;
  for (const auto& [name, history] : manager->store().stacks)
    if (history.home && history.has_services() && rights.sees(name))
      projects.push_back(project_json(manager->store(), history));
  co_return co_await call.reply_json(200, projects);
}

static Task<Result<>> handle_inspect_project(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const StackHistory history = stack_history(manager->store(), call.arg());
  JsonObject out = project_json(manager->store(), history);
  const StackDeployment* last = history.find_deployment(history.last_deployment_id());
  out["LastDeployment"] = history.last_deployment_id();
  out["Settled"] = last && last->result == DeploymentResult::kSucceeded && history.queue.empty();
  co_return co_await call.reply_json(200, out);
}

// The response has the values of variables, so a proxy that passes every GET request must not pass this one.
static Task<Result<>> handle_read_home_release(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const StackHistory history, find_stack_history(manager->store(), call.arg()));
  uint64_t number = history.latest();
  if (const std::string text = call.request().param("revision"); !text.empty()) {
    CO_TRY(number, parse_revision(history, text));
  }
  const RecordedHome* recorded = history.home_of(number);
  JsonArray origins;
  for (const RecordedHome& kept : history.home_releases) origins.emplace_back(kept.release.origin);
  co_return co_await call.reply_json(
      200,
      JsonObject{{"Release", to_json(recorded ? recorded->release : HomeRelease())},
                 {"Containers", json_array(recorded ? recorded->containers : std::vector<std::string>())},
                 {"Origins", std::move(origins)}});
}

// `panal compose` needs the stored variables on any node, and without a leader. A worker has only the copy
// that its last order has left.
static Task<Result<>> handle_read_local_release(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  const std::string name = call.request().param("name");
  if (!is_valid_name(name, 1)) co_return fail(Code::kInvalid, "invalid project name");
  HomeRelease release;
  if (const ManagerPtr manager = deps.swarm.manager()) {
    const StackHistory history = stack_history(manager->store(), name);
    const Node* home = history.home ? find_home_node(manager->store(), *history.home) : nullptr;
    if (home && home->meta.id == deps.swarm.node_id() && history.current_home())
      release = history.current_home()->release;
  } else {
    const auto read = [directory =
                           deps.system_info.data_root + "/project-state/" + name]() -> Result<HomeRelease> {
      if (!exists(directory + "/release.json") || exists(directory + "/removed")) return HomeRelease();
      TRY(const std::string text, read_file(directory + "/release.json"));
      return decode_json<HomeRelease>(text);
    };
    CO_TRY(release, co_await blocking(deps.loop, read));
  }
  co_return co_await call.reply_json(200, JsonObject{{"Release", to_json(release)}});
}

static Task<Result<>> remove_containers_at_home(SwarmWriter& writer, Call& call, Node node) {
  ApiDeps& deps = writer.deps();
  const Store& store = writer.store();
  const HomeRequest request =
      make_removal_request(store, stack_history(store, call.arg()), node, deps.entropy.swarm_id());
  const std::string address = find_home_address(store, node, deps.swarm.node_id());
  const auto disconnected = call.cancel_on_disconnect();
  while (!disconnected->is_cancelled()) {
    CO_TRY(const HomeResponse response, co_await call_home(deps.swarm.transport(), address, request));
    if (!response.result) continue;
    co_return response.result->error.empty() ? Result<>{} : fail(Code::kInternal, response.result->error);
  }
  co_return fail(Code::kCancelled, "the client has gone");
}

static Task<Result<>> handle_remove_home(ApiDeps& deps, Call& call) {
  const std::string& stack = call.arg();
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  const std::optional<ProjectHome> home = stack_history(writer.store(), stack).home;
  if (!home) co_return fail(Code::kNotFound, "stack " + stack + " has no home");
  std::string last_deployment = stack_history(writer.store(), stack).last_deployment_id();
  JsonArray warnings;
  if (const Node* found = find_home_node(writer.store(), *home)) {
    const Node node = *found;
    if (auto permitted = check_may_change_home(writer, *home); !permitted) {
      permitted.error().message += ": start it, or remove it first with \"panal node rm --force\"";
      co_return permitted;
    }
    CO_TRYV(co_await writer.propose(interrupt_home, stack));
    last_deployment = stack_history(writer.store(), stack).last_deployment_id();
    if (const Result<> removed = co_await remove_containers_at_home(writer, call, node); !removed)
      co_return fail(wrap("node " + node.description.hostname, removed.error()));
  } else {
    warnings.emplace_back("node " + home->hostname +
                          " is no longer in the swarm, so it keeps any containers of the project");
  }
  CO_TRYV(co_await writer.propose(forget_home, stack, last_deployment));
  co_return co_await call.reply_json(200, JsonObject{{"Warnings", std::move(warnings)}});
}

void add_project_routes(Api& api) {
  api.route("GET", "/panal/projects", Access::kRead, handle_list_projects);
  api.route("GET", "/panal/projects/summary", Access::kRead, handle_project_summary);
  api.route("POST", "/panal/projects/release", Access::kAdmin, handle_read_local_release);
  api.route("GET", "/panal/stacks/{}/project", {Access::kRead, Subject::kStack}, handle_inspect_project);
  api.route("POST", "/panal/stacks/{}/home/release", Access::kAdmin, handle_read_home_release);
  api.route("DELETE", "/panal/stacks/{}/home", Access::kAdmin, handle_remove_home);
}

}  // namespace panal::stacks
