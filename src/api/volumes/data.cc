// The routes that work on the data of a `panal` volume: snapshots, backup, restore and verify. The agent
// forwards each request to the volume's primary node.
#include "agent/volumes/operations.h"
#include "api/access/gate.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/volumes/cluster_volumes.h"
#include "api/volumes/view.h"
#include "swarm/control/lookup.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"

namespace panal {

using VolumeCommandKind = VolumeCommand::Kind;

// Returns whether this manager knows that the volume's primary is down.
static bool is_primary_down(const ApiDeps& deps, const std::string& name) {
  const ClusterVolume* volume = find_cluster_volume(deps, name);
  if (!volume || volume->primary.empty() || volume->primary == deps.swarm.node_id()) return false;
  const Node* node = deps.swarm.manager()->store().node(volume->primary);
  return !node || node->state == NodeState::kDown;
}

// Runs the command for the volume in the request's path. If the primary is down, a replica serves what it
// can, and the rest fails at once instead of after a timeout.
static Task<Result<CommandOutput>> run_command(ApiDeps& deps, Call& call, VolumeCommand command,
                                               Source input = nullptr, Sink output = nullptr) {
  command.volume = call.arg();
  command.skips_hooks = call.request().flag("skip-hooks");
  command.is_for_replica = is_primary_down(deps, command.volume);
  if (command.is_for_replica && !replica_can_run(command.kind)) {
    const Store& store = deps.swarm.manager()->store();
    const ClusterVolume& volume = *find_cluster_volume(deps, command.volume);
    co_return fail(Code::kConflict, "volume " + volume.name + " is on " + node_name(store, volume.primary) +
                                        ", which is down: " + describe_recovery(store, volume));
  }
  co_return co_await deps.volume_operations.run(std::move(command), std::move(input), std::move(output));
}

static JsonObject snapshot_json(const NamedSnapshot& snapshot) {
  return {{"Name", snapshot.name}, {"CreatedAt", rfc3339(snapshot.time)}};
}

static Task<Result<>> handle_create_snapshot(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  CO_TRY(const CommandOutput output,
         co_await run_command(deps, call, {.kind = kind, .name = call.request().param("name")}));
  if (output.snapshots.empty()) co_return fail(Code::kInternal, "the primary did not name the snapshot");
  JsonObject out = snapshot_json(output.snapshots.front());
  out["Group"] = json_array(output.companions);
  co_return co_await call.reply_json(201, out);
}

static Task<Result<>> handle_list_snapshots(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  CO_TRY(const CommandOutput output, co_await run_command(deps, call, {.kind = kind}));
  JsonArray out;
  for (const NamedSnapshot& snapshot : output.snapshots) {
    JsonObject item = snapshot_json(snapshot);
    item["SizeBytes"] = snapshot.size_bytes;
    out.push_back(std::move(item));
  }
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_remove_snapshot(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  CO_TRYV(co_await run_command(deps, call, {.kind = kind, .name = call.arg(1)}));
  co_return Result<>{};
}

// A plain response that has begun can only break off. A multiplexed one ends with the error's message.
static Task<Result<>> handle_volume_backup(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  constexpr int kDataStream = 1, kErrorStream = 3;
  const bool is_multiplexed = call.request().flag("multiplex");
  const Sink body = response_sink(
      call.http, is_multiplexed ? "application/vnd.docker.multiplexed-stream" : "application/zstd");
  const Sink frames = [&body](std::string_view data) -> Task<Result<>> {
    co_return co_await body(stream_frame(kDataStream, data));
  };
  const Sink& sink = is_multiplexed ? frames : body;
  const auto written =
      co_await run_command(deps, call, {.kind = kind, .name = call.request().param("snapshot")},
                           /*input=*/nullptr, sink);
  if (!written && is_multiplexed && call.http.has_started())
    (void)co_await body(stream_frame(kErrorStream, written.error().message));
  CO_TRYV(written);
  co_return co_await call.http.end_chunked();
}

static JsonObject identity_json(const BackupInfo& backup) {
  return {{"SwarmID", backup.swarm_id},
          {"VolumeID", backup.volume_id},
          {"Volume", backup.volume_name},
          {"CreatedAt", backup.volume_id.empty() ? "" : rfc3339(backup.time)}};
}

static Task<Result<>> handle_list_backups(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  CO_TRY(const CommandOutput output, co_await run_command(deps, call, {.kind = kind}));
  JsonArray out;
  for (const BackupInfo& backup : output.backups) {
    JsonObject item = identity_json(backup);
    item["File"] = backup.file;
    item["Own"] = backup.is_own;
    out.push_back(std::move(item));
  }
  co_return co_await call.reply_json(200, out);
}

// Returns the ID of the node that has the local volume `source`, or an empty string for the primary. The
// parameter `node` decides if it is set. Otherwise, it is the node on which a failover has left writes in a
// volume of that name (a diverged volume), or else this node if it has the volume.
static Result<std::string> find_source_node(ApiDeps& deps, const Call& call, const std::string& source) {
  if (const std::string name = resolve_self(deps, call.request().param("node")); !name.empty()) {
    TRY(const ManagerPtr manager, deps.swarm.require_manager());
    TRY(const Node* node, control::find_node(manager->store(), name));
    return node->meta.id;
  }
  if (const ClusterVolume* volume = find_cluster_volume(deps, call.arg()))
    for (const DivergedVolume& diverged : volume->diverged)
      if (diverged.name == source) return diverged.node_id;
  return deps.volumes.find(source) ? deps.swarm.node_id() : "";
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

static Task<Result<>> handle_check_backup(ApiDeps& deps, Call& call) {
  CO_TRY(const BackupInfo backup, co_await deps.volume_operations.check_backup(call.body_source()));
  JsonObject out = identity_json(backup);
  out["HasChecksums"] = backup.has_checksums;
  out["Files"] = backup.file_count;
  out["SizeBytes"] = backup.size_bytes;
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> remove_empty_volume(ApiDeps& deps, Call& call) {
  const std::string& name = call.arg();
  if (!deps.containers.records().containers_using_volume(name).empty())
    co_return fail(Code::kConflict, "a container uses it");
  if (!deps.swarm.is_member()) co_return co_await deps.volumes.remove(name, /*force=*/false);
  co_return co_await remove_cluster_volume(deps, call, name, UnreachablePrimary::kRefuse,
                                           control::Deletion::kImmediate);
}

static JsonArray restore_warnings(const CommandOutput& output) {
  JsonArray warnings;
  for (const BackupInfo& backup : output.backups)
    warnings.emplace_back("The archive is a backup of another volume: " + backup.volume_name + " (" +
                          backup.volume_id + ").");
  return warnings;
}

// A parameter names the source. Without one, the request body is the source, as `kind` says.
static Task<Result<>> handle_volume_restore(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  static constexpr std::pair<const char*, VolumeCommandKind> kSources[] = {
      {"snapshot", VolumeCommandKind::kRestoreSnapshot},
      {"group-snapshot", VolumeCommandKind::kRestoreGroup},
      {"from", VolumeCommandKind::kRestoreLocal},
      {"backup", VolumeCommandKind::kRestoreStored}};
  VolumeCommand command{.kind = kind};
  for (const auto& [parameter, source_kind] : kSources) {
    std::string name = call.request().param(parameter);
    if (name.empty()) continue;
    if (!command.name.empty())
      co_return fail(Code::kInvalid, "restore either a snapshot or a local volume or a backup, not several");
    // The other sources may hold the data of another stack.
    if (const auto rights = rights_of(deps, call.user);
        rights.is_limited() && source_kind != VolumeCommandKind::kRestoreSnapshot)
      co_return rights.deny_without_admin("a restore from anything but a snapshot or an archive");
    command.kind = source_kind;
    command.name = std::move(name);
  }
  Source archive;
  if (command.kind == VolumeCommandKind::kRestoreLocal) {
    CO_TRY(command.node_id, find_source_node(deps, call, command.name));
  } else if (command.kind == kind) {
    CO_TRY(archive, co_await open_backup(call.http));
  }
  const auto output = co_await run_command(deps, call, std::move(command), std::move(archive));
  if (!output && output.error().is(kRestoreLeftEmptyVolume) && !co_await remove_empty_volume(deps, call))
    co_return fail(wrap("volume " + call.arg() + " was created, but is empty", output.error()));
  CO_TRYV(output);
  const JsonObject out{{"Previous", output->saved_as},
                       {"Created", output->is_created},
                       {"Group", json_array(output->companions)},
                       {"Warnings", restore_warnings(*output)}};
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_verify(ApiDeps& deps, Call& call, VolumeCommandKind kind) {
  CO_TRY(const CommandOutput output,
         co_await run_command(deps, call,
                              {.kind = kind, .trusts_primary = call.request().flag("trust-primary")}));
  const ManagerPtr manager = deps.swarm.manager();
  JsonArray out;
  for (const ReplicaCheck& check : output.checks) {
    const Node* node = manager ? manager->store().node(check.node_id) : nullptr;
    out.push_back(JsonObject{{"Node", node ? node->description.hostname : check.node_id},
                             {"NodeID", check.node_id},
                             {"RepairedFiles", check.repaired_files},
                             {"RepairedPrimaryFiles", check.repaired_primary_files},
                             {"Error", check.error}});
  }
  co_return co_await call.reply_json(200, out);
}

void add_volume_data_routes(Api& api) {
  using enum VolumeCommand::Kind;
  const auto bind = [](auto handler, VolumeCommandKind kind) {
    return [handler, kind](ApiDeps& deps, Call& call) { return handler(deps, call, kind); };
  };
  api.route("GET", "/volumes/{}/snapshots", {Access::kRead, Subject::kVolume},
            bind(handle_list_snapshots, kListSnapshots));
  api.route("POST", "/volumes/{}/snapshots", {Access::kControl, Subject::kVolume},
            bind(handle_create_snapshot, kSnapshot));
  api.route("DELETE", "/volumes/{}/snapshots/{}", {Access::kControl, Subject::kVolume},
            bind(handle_remove_snapshot, kRemoveSnapshot));
  api.route("POST", "/volumes/{}/group-snapshots", Access::kAdmin,
            bind(handle_create_snapshot, kSnapshotGroup));
  api.route("DELETE", "/volumes/{}/group-snapshots/{}", Access::kAdmin,
            bind(handle_remove_snapshot, kRemoveGroupSnapshot));
  api.route("POST", "/panal/volumes/{}/backup", {Access::kControl, Subject::kVolume},
            bind(handle_volume_backup, kBackup));
  api.route("GET", "/volumes/{}/backups", Access::kAdmin, bind(handle_list_backups, kListBackups));
  api.route("POST", "/volumes/{}/restore", {Access::kControl, Subject::kVolume},
            bind(handle_volume_restore, kRestoreBackup));
  api.route("POST", "/volumes/{}/verify", Access::kAdmin, bind(handle_verify, kVerify));
  api.route("POST", "/panal/backup-check", Access::kAdmin, handle_check_backup);
}

}  // namespace panal
