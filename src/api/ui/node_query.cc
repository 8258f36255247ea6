#include "api/ui/node_query.h"

#include <algorithm>

#include "base/json.h"
#include "io/shares.h"
#include "model/swarm_ports.h"
#include "monitor/sampler.h"
#include "node/swarm_node.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kQueryMethod = "/panal.Node/Look";

// ---- Wire format

template <class A>
void fields(A& a, NodeQuery& query) {
  a.opt("usage", query.usage);
  a.opt("counted", query.counted);
  a.opt("images", query.images);
  a.opt("volumes", query.volumes);
  a.opt("volume", query.volume);
  a.opt("volumeSize", query.volume_size);
  a.opt("host", query.host);
  a.opt("definitions", query.definitions);
}
template <class A>
void fields(A& a, TaskStats& stats) {
  a("container", stats.container);
  a("cpu", stats.cpu_ns);
  a("memory", stats.memory_bytes);
  a("connections", stats.connections);
  a.opt("answered", stats.requests);
}
template <class A>
void fields(A& a, NodeImage& image) {
  a("id", image.id);
  a("names", image.names);
  a.opt("digests", image.digests);
  a("size", image.size_bytes);
  a("created", image.created);
}
template <class A>
void fields(A& a, NodeVolume& volume) {
  a("name", volume.name);
  a("driver", volume.driver);
  a.opt("labels", volume.labels);
  a.opt("standalone", volume.has_standalone_container);
  a.opt("created", volume.created);
  a.opt("size", volume.size_bytes);
  a.opt("options", volume.options);
}
template <class A>
void fields(A& a, NodeQueryResponse& response) {
  a("at", response.at_ns);
  a.opt("usage", response.usage);
  a.opt("images", response.images);
  a.opt("volumes", response.volumes);
  a.opt("host", response.host);
}

// ---- Responding to a query

// Samples the containers that the query names. It skips those that are not tasks, because managers have no
// access to a node's other containers.
static std::vector<TaskStats> collect_task_stats(ApiDeps& deps, const NodeQuery& query) {
  std::vector<TaskStats> out;
  for (const auto& id : query.usage) {
    const auto live = deps.containers.find(id);
    if (!live || !(*live)->record.managed_by_swarm) continue;
    const auto usage = deps.swarm.executor().usage(id);
    if (!usage) continue;
    out.push_back({id, usage->cpu_ns, usage->memory_bytes, usage->connections});
    if (std::ranges::find(query.counted, id) != query.counted.end())
      out.back().requests = deps.swarm.executor().request_count(id);
  }
  return out;
}

static NodeImage describe_image(const Images& images, const NamedImage& image) {
  NodeImage out{image.id(), image.tags(), {image.local_digest()}, images.size(image)};
  out.created = image.image->created_at.time_since_epoch() / 1s;
  // A push that compresses the layers produces a manifest with another digest than the local one.
  const std::string& pushed = image.multi ? image.multi->pushed_digest : image.image->pushed_digest;
  if (!pushed.empty()) out.digests.push_back(pushed);
  for (const auto& name : image.repo_digests()) out.digests.push_back(name.substr(name.find('@') + 1));
  return out;
}

static NodeVolume describe_volume(ApiDeps& deps, const Volume& volume) {
  const auto is_standalone = [&](const std::string& id) {
    const auto live = deps.containers.find(id);
    return live && !(*live)->record.managed_by_swarm;
  };
  return {volume.name, volume.driver, volume.labels,
          std::ranges::any_of(deps.containers.records().containers_using_volume(volume.name), is_standalone),
          volume.created.time_since_epoch() / 1s};
}

static bool has_running_standalone_user(ApiDeps& deps, const std::string& volume) {
  const auto is_running_standalone = [&](const std::string& id) {
    const auto live = deps.containers.find(id);
    return live && !(*live)->record.managed_by_swarm && is_up((*live)->record.state.phase);
  };
  return std::ranges::any_of(deps.containers.records().containers_using_volume(volume),
                             is_running_standalone);
}

static Task<NodeQueryResponse> query_local_node(ApiDeps& deps, NodeQuery query) {
  NodeQueryResponse out{.at_ns = deps.loop.now().time_since_epoch().count(),
                        .usage = collect_task_stats(deps, query)};
  if (query.images)
    for (const NamedImage& image : deps.images.catalog().list())
      if (!image.is_hidden()) out.images.push_back(describe_image(deps.images, image));
  if (query.volumes)
    for (const auto& [name, volume] : deps.volumes.all())
      if (!volume.anonymous) out.volumes.push_back({name, volume.driver});
  for (const std::string& name : query.definitions)
    if (const auto it = deps.volumes.all().find(name); it != deps.volumes.all().end())
      out.volumes.push_back({.name = name,
                             .driver = it->second.driver,
                             .labels = it->second.labels,
                             .has_standalone_container = has_running_standalone_user(deps, name),
                             .options = it->second.options});
  if (const auto found = deps.volumes.all().find(query.volume); found != deps.volumes.all().end()) {
    const Volume volume = found->second;
    out.volumes.push_back(describe_volume(deps, volume));
    // The data of a plugin or a device may be on a server that does not respond.
    const bool is_on_node = !deps.volumes.is_plugin(volume.driver) && !volume.options.contains("device");
    if (query.volume_size && is_on_node &&
        co_await deps.volumes.shares().reach({UserPath::tree(volume.mountpoint)}))
      out.volumes.back().size_bytes = co_await deps.layers.disk_usage(volume.mountpoint);
  }
  if (query.host) {
    out.host = (co_await sample_node(deps.loop, deps.containers, deps.system_info.data_root)).host;
    if (out.host) out.host->cpu_count = deps.system_info.cpus;
  }
  co_return out;
}

void serve_node_queries(ApiDeps& deps) {
  const auto handler = [&deps](Peer, std::string text) -> Task<Result<std::string>> {
    CO_TRY(const auto query, decode_json<NodeQuery>(text));
    co_return encode_json(co_await query_local_node(deps, query));
  };
  deps.swarm.transport().serve(kQueryMethod, {"manager"}, handler);
}

// ---- Sending queries

static Task<Result<NodeQueryResponse>> query_node(ApiDeps& deps, std::string node_id, NodeQuery query,
                                                  Duration timeout) {
  if (node_id == deps.swarm.node_id()) co_return co_await query_local_node(deps, std::move(query));
  const ManagerPtr manager = deps.swarm.manager();
  const Node* node = manager ? manager->store().node(node_id) : nullptr;
  if (!node) co_return fail(Code::kNotFound, "no such node");
  const std::string address = peer_address(manager->store().cluster.transport, *node);
  CO_TRY(const std::string response,
         co_await deps.swarm.transport().call(address, kQueryMethod, encode_json(query), timeout));
  co_return decode_json<NodeQueryResponse>(response);
}

Task<std::map<std::string, NodeQueryResponse>> query_nodes(ApiDeps& deps,
                                                           std::map<std::string, NodeQuery> queries,
                                                           NodeQueryLimits limits) {
  std::map<std::string, NodeQueryResponse> responses;
  auto next = queries.begin();
  const auto run_worker = [&]() -> Task<void> {
    while (next != queries.end()) {
      const auto& [node_id, query] = *next++;
      auto response = co_await query_node(deps, node_id, query, limits.timeout);
      if (response) responses[node_id] = std::move(*response);
    }
  };

  Scope workers;
  for (size_t i = 0; i < std::min(limits.concurrency, queries.size()); ++i) workers.spawn(run_worker());
  co_await workers.join();
  co_return responses;
}

std::map<std::string, NodeQuery> query_for_all_nodes(ApiDeps& deps, const NodeQuery& query) {
  std::map<std::string, NodeQuery> out = {{deps.swarm.node_id(), query}};
  if (const ManagerPtr manager = deps.swarm.manager())
    for (const auto& [id, node] : manager->store().nodes)
      if (node.state == NodeState::kReady) out[id] = query;
  return out;
}

}  // namespace panal
