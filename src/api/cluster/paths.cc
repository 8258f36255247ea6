#include "api/cluster/paths.h"

#include "api/cluster/common.h"
#include "swarm/control/lookup.h"

namespace panal {

// A node that has just joined has no report until the leader has sent its tables.
static constexpr Duration kFirstReportTimeout = 2s, kFirstReportPollInterval = 20ms;

Task<SwarmPaths> collect_paths(ApiDeps& deps, PathQuery query) {
  if (!deps.swarm.is_member()) co_return SwarmPaths{};
  if (const ManagerPtr manager = deps.swarm.manager())
    if (auto paths = co_await manager->paths().summarize(query)) co_return std::move(*paths);
  co_return deps.swarm.executor().summarize_own_paths(query);
}

void NodePathProblems::add_message(const std::string& node_id, JsonObject& node) const {
  std::vector<const PathProblem*> own;
  for (const PathProblem& problem : problems_)
    if (problem.receiver_id == node_id || problem.sender_id == node_id) own.push_back(&problem);
  // emplace() keeps a message that the node already has.
  if (!own.empty()) node["Status"].get_object().emplace("Message", describe_problems(own));
}

void NodePathProblems::add_to_engine_version(const std::string& node_id, JsonObject& node) const {
  std::vector<const PathProblem*> own;
  for (const PathProblem& problem : problems_)
    if (problem.receiver_id == node_id) own.push_back(&problem);
  if (own.empty()) return;
  Json& version = node["Description"].get_object()["Engine"].get_object()["EngineVersion"];
  version = str(version) + " (" + describe_problems(own) + ")";
}

// Converts node names to IDs. A worker can resolve only "self" and its own ID.
static Task<Result<std::vector<std::string>>> resolve_nodes(ApiDeps& deps, std::vector<std::string> names) {
  std::vector<std::string> ids;
  for (const auto& name : names) {
    std::string id = resolve_self(deps, name);
    if (id != deps.swarm.node_id()) {
      CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
      CO_TRY(const Node* node, control::find_node(manager->store(), id));
      id = node->meta.id;
    }
    ids.push_back(std::move(id));
  }
  co_return ids;
}

// Handles GET /panal/paths. Each ?node= selects a node, and ?summary omits the list of individual paths.
static Task<Result<>> handle_paths(ApiDeps& deps, Call& call) {
  SwarmNode& swarm = deps.swarm;
  if (!swarm.is_member()) co_return fail(swarm.not_manager_error());
  if (swarm.is_locked()) co_return fail(swarm_locked_error());

  const HttpRequest& request = call.request();
  PathQuery query{.lists_paths = !request.flag("summary")};
  CO_TRY(query.node_ids, co_await resolve_nodes(deps, query_values(request, "node")));
  const auto has_report = [&swarm] { return swarm.executor().path_report() != nullptr; };
  (void)co_await poll_until(deps.loop, kFirstReportPollInterval, has_report, kFirstReportTimeout);

  const SwarmPaths paths = co_await collect_paths(deps, std::move(query));
  co_return co_await call.reply(200, encode_json(paths));
}

void add_path_routes(Api& api) { api.route("GET", "/panal/paths", Access::kOverview, handle_paths); }

}  // namespace panal
