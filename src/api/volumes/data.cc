#include "api/volumes/data.h"

#include "agent/volumes/operations.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/volumes/view.h"
#include "swarm/control/lookup.h"
#include "swarm/volumes/mounts.h"

namespace panal {

static JsonObject snapshot_json(const NamedSnapshot& snapshot) {
  return {{"Name", snapshot.name}, {"CreatedAt", rfc3339(snapshot.time)}};
}

static Task<Result<>> handle_create_snapshot(Api& api, Call& call) {
  CO_TRY(const NamedSnapshot snapshot,
         co_await api.deps().volume_operations->snapshot(call.arg(), call.request().param("name")));
  co_await call.http.reply(201, dump(snapshot_json(snapshot)));
  co_return Result<>{};
}

static Task<Result<>> handle_list_snapshots(Api& api, Call& call) {
  CO_TRY(const auto snapshots, co_await api.deps().volume_operations->list_snapshots(call.arg()));
  JsonArray out;
  for (const NamedSnapshot& snapshot : snapshots) out.push_back(snapshot_json(snapshot));
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Task<Result<>> handle_remove_snapshot(Api& api, Call& call) {
  return api.deps().volume_operations->remove_snapshot(call.arg(0), call.arg(1));
}

static Task<Result<>> handle_backup(Api& api, Call& call) {
  const Sink sink = response_sink(call.http, "application/zstd");
  CO_TRYV(co_await api.deps().volume_operations->backup(call.arg(), call.request().param("snapshot"), sink));
  co_return co_await call.http.end_chunked();
}

// Returns the ID of the node that has the local volume `source`, or an empty string for the primary. The
// parameter `node` decides if it is set. Otherwise, it is the node on which a failover has left writes in a
// volume of that name (a diverged volume), or else this node if it has the volume.
static Result<std::string> find_source_node(ApiDeps& deps, const Call& call, const std::string& source) {
  if (!deps.swarm) return "";
  if (const std::string name = resolve_self(deps, call.request().param("node")); !name.empty()) {
    if (!deps.swarm->manager()) return fail(deps.swarm->not_manager_error());
    TRY(const Node* node, control::find_node(deps.swarm->manager()->store(), name));
    return node->meta.id;
  }
  if (const ClusterVolume* volume = find_cluster_volume(deps, call.arg()))
    for (const DivergedVolume& diverged : volume->diverged)
      if (diverged.name == source) return diverged.node_id;
  return deps.volumes.find(source) ? deps.swarm->node_id() : "";
}

// Returns the request body as the source of a backup. It fails if the body is empty, so that a redirection
// from the wrong file stops no task.
static Task<Result<Source>> open_backup(HttpExchange& http) {
  CO_TRY(std::string chunk, co_await http.read_body());
  if (chunk.empty())
    co_return fail(Code::kInvalid, "nothing to restore: name a snapshot or a local volume, or send a backup");
  // The source returns the chunk that was already read, and then the rest of the body.
  const auto first = std::make_shared<std::string>(std::move(chunk));
  const auto ready = [](std::string data) -> Task<Result<std::string>> { co_return data; };
  co_return Source(
      [&http, first, ready] { return first->empty() ? http.read_body() : ready(std::exchange(*first, {})); });
}

static Task<Result<>> handle_restore(Api& api, Call& call) {
  const std::string snapshot = call.request().param("snapshot"), source = call.request().param("from");
  if (!snapshot.empty() && !source.empty())
    co_return fail(Code::kInvalid, "restore either a snapshot or a local volume, not both");
  RestoreRequest request;
  if (!snapshot.empty()) {
    request.from = RestoreRequest::From::kSnapshot;
    request.name = snapshot;
  } else if (!source.empty()) {
    request.from = RestoreRequest::From::kLocalVolume;
    request.name = source;
    CO_TRY(request.node_id, find_source_node(api.deps(), call, source));
  } else {
    request.from = RestoreRequest::From::kBackup;
    CO_TRY(request.backup, co_await open_backup(call.http));
  }
  CO_TRY(const std::string previous,
         co_await api.deps().volume_operations->restore(call.arg(), std::move(request)));
  co_await call.http.reply(200, dump(JsonObject{{"Previous", previous}}));
  co_return Result<>{};
}

static Task<Result<>> handle_verify(Api& api, Call& call) {
  ApiDeps& deps = api.deps();
  CO_TRY(const auto checks, co_await deps.volume_operations->verify(call.arg()));
  const ManagerPtr manager = deps.swarm ? deps.swarm->manager() : nullptr;
  JsonArray out;
  for (const ReplicaCheck& check : checks) {
    const Node* node = manager ? manager->store().node(check.node_id) : nullptr;
    out.push_back(JsonObject{{"Node", node ? node->description.hostname : check.node_id},
                             {"NodeID", check.node_id},
                             {"RepairedFiles", check.repaired_files},
                             {"Error", check.error}});
  }
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

// Fails if this manager knows that the volume's primary is down. Without this check, the user would wait for
// a connection to time out.
static Result<> check_primary_is_up(const ApiDeps& deps, const std::string& name) {
  const ClusterVolume* volume = find_cluster_volume(deps, name);
  if (!volume || volume->primary.empty() || volume->primary == deps.swarm->node_id()) return {};
  const Store& store = deps.swarm->manager()->store();
  if (const Node* node = store.node(volume->primary); node && node->state != NodeState::kDown) return {};
  return fail(Code::kConflict, "volume " + name + " is on " + node_name(store, volume->primary) +
                                   ", which is down: wait for it, or run: panal volume failover " + name);
}

using DataHandler = Task<Result<>> (*)(Api&, Call&);

// Runs the handler on this node unless the primary is known to be down. VolumeOperations does the forwarding.
static Task<Result<>> run_if_primary_is_up(Api& api, Call& call, DataHandler handler) {
  CO_TRYV(check_primary_is_up(api.deps(), call.arg()));
  co_return co_await handler(api, call);
}

void add_volume_data_routes(Api& api) {
  const auto on_primary = [&api](DataHandler handler) {
    return [&api, handler](Call& call) { return run_if_primary_is_up(api, call, handler); };
  };
  api.route("GET", "/volumes/{}/snapshots", on_primary(handle_list_snapshots));
  api.route("POST", "/volumes/{}/snapshots", on_primary(handle_create_snapshot));
  api.route("DELETE", "/volumes/{}/snapshots/{}", on_primary(handle_remove_snapshot));
  api.route("GET", "/volumes/{}/backup", on_primary(handle_backup));
  api.route("POST", "/volumes/{}/restore", on_primary(handle_restore));
  api.route("POST", "/volumes/{}/verify", on_primary(handle_verify));
}

}  // namespace panal
