#include "api/access/read_proxy.h"

#include <algorithm>

#include "api/http_relay.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr const char* kReadApiMethod = "/panal.Manager/ReadApi";
static constexpr std::string_view kSwarmResources[] = {"configs", "networks", "nodes", "panal",
                                                       "secrets", "services", "swarm", "tasks"};

static bool runs_reading_task(const Containers& containers) {
  return std::ranges::any_of(containers.all(), [](const auto& entry) {
    const Container& container = entry.second->record;
    return container.managed_by_swarm && is_up(container.state.phase) &&
           container.config.labels.contains(kApiLabel);
  });
}

Task<Result<bool>> forward_read_to_manager(ApiDeps& deps, Call& call) {
  const std::vector<std::string> segments = split(call.request().path, '/');
  if (!deps.swarm.is_member() || deps.swarm.manager() ||
      std::ranges::count(kSwarmResources, segments.at(1)) == 0 || !runs_reading_task(deps.containers))
    co_return false;

  std::string path;
  for (const std::string& segment : std::span(segments).subspan(1)) path += "/" + url_encode(segment);
  Error error{Code::kUnavailable, "no manager is known"};
  for (const std::string& address : deps.swarm.manager_addresses()) {
    auto stream = co_await deps.swarm.transport().open(address, kReadApiMethod);
    if (!stream) {
      error = stream.error();
      continue;
    }
    const std::string head = relayed_request_head(call.request(), call.request().api_version, path, {});
    co_await relay_request(deps.loop, call, **stream, head, [](const Error& cause) {
      return Error{Code::kUnavailable, "the manager did not respond: " + cause.message};
    });
    co_return true;
  }
  co_return fail(Code::kUnavailable, "no manager responds: " + error.message);
}

static Task<Result<>> serve_forwarded_read(Api& api, Peer peer, RpcStream& stream) {
  CO_TRY(const ManagerPtr manager, api.deps().swarm.require_manager());
  const auto reads = [&store = manager->store()](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return task.spec.has_read_api && !is_terminal(task.status.state);
  };
  if (std::ranges::none_of(manager->store().indexes.tasks_by_node(peer.node_id), reads))
    co_return fail(Code::kForbidden, "this node runs no task with the label panal.api=read");
  co_await serve_relayed_request(api.deps(), stream, std::move(peer.address), [&api](HttpExchange& http) {
    return api.handle(http, Api::Origin::kContainer);
  });
  co_return Result<>{};
}

void serve_forwarded_reads(Api& api) {
  api.deps().swarm.transport().serve_stream(
      kReadApiMethod, {"worker", "manager"},
      [&api](Peer peer, RpcStream& stream) { return serve_forwarded_read(api, std::move(peer), stream); });
}

}  // namespace panal
