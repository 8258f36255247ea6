#include "agent/volumes/command_router.h"

#include <array>

#include "agent/volumes/copy_report.h"
#include "agent/volumes/volume_call.h"
#include "model/enum_names.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/report_json.h"

namespace panal {

using CommandKind = VolumeCommand::Kind;

// The caller sends a VolumeCommand, and for a restore the chunks of the archive and an empty message. The
// server sends the chunks of a backup, an empty message and the CommandOutput.
static constexpr const char* kVolumeCommandMethod = "/panal.Node/VolumeCommand";
static constexpr Duration kCommandRequestTimeout = 10s;
// A verification is silent until it ends. TCP keepalives detect a node that has vanished.
static constexpr Duration kCommandTimeout = 24h;
static constexpr ErrorReason kVolumeHasNoData{"the volume has no primary yet"};

static constexpr std::array<std::string_view, 14> kVolumeCommandNames = {
    "snapshot",     "list-snapshots",   "remove-snapshot",       "backup",
    "verify",       "restore-snapshot", "restore-local",         "restore-backup",
    "export-local", "snapshot-group",   "remove-group-snapshot", "restore-group",
    "list-backups", "restore-stored"};
inline std::string_view name_of(VolumeCommand::Kind kind) {
  return kVolumeCommandNames[static_cast<size_t>(kind)];
}
inline bool from_name(std::string_view name, VolumeCommand::Kind& kind) {
  return find_enum(kVolumeCommandNames, name, kind);
}

template <class A>
void fields(A& a, VolumeCommand& c) {
  a("Kind", c.kind);
  a("Volume", c.volume);
  a.opt("Name", c.name);
  a.opt("SkipHooks", c.skips_hooks);
  a.opt("TrustPrimary", c.trusts_primary);
  a.opt("ForReplica", c.is_for_replica);
}
template <class A>
void fields(A& a, ReplicaCheck& c) {
  a("NodeID", c.node_id);
  a.opt("RepairedFiles", c.repaired_files);
  a.opt("RepairedPrimaryFiles", c.repaired_primary_files);
  a.opt("Error", c.error);
}
template <class A>
void fields(A& a, BackupInfo& b) {
  a("File", b.file);
  a.opt("SwarmID", b.swarm_id);
  a.opt("VolumeID", b.volume_id);
  a.opt("VolumeName", b.volume_name);
  optional_time_field(a, "Time", b.time);
  a.opt("Own", b.is_own);
}
template <class A>
void fields(A& a, CommandOutput& o) {
  a.opt("Snapshots", o.snapshots);
  a.opt("Checks", o.checks);
  a.opt("Backups", o.backups);
  a.opt("SavedAs", o.saved_as);
  a.opt("Companions", o.companions);
}

// Returns the next chunk of an archive, or an empty string once it has ended. An empty message ends the data,
// so that a broken call cannot pass for a complete archive.
static Task<Result<std::string>> read_chunk(VolumeCall& call, bool& has_ended) {
  if (has_ended) co_return std::string();
  CO_TRY(std::string chunk, co_await call.read_message());
  has_ended = chunk.empty();
  co_return chunk;
}

// Sends the chunks of an archive, and returns once the empty message that marks its end has been queued. It
// fails only if `input` fails. The caller must read the server's response to learn the outcome.
static Task<Result<>> upload(VolumeCall& call, Source input) {
  for (bool has_ended = false; !has_ended;) {
    CO_TRY(std::string chunk, co_await input());
    has_ended = chunk.empty();
    // The server may have finished before the end of the archive. Its response has the outcome.
    if (!co_await call.write(chunk)) co_return Result<>{};
  }
  call.close_write();
  co_await call.join();
  co_return Result<>{};
}

static Task<Result<std::unique_ptr<RpcStream>>> open_command_call(const VolumeContext& context,
                                                                  std::string node_id) {
  const std::string address = context.swarm.address_of(node_id);
  CO_TRYV(co_await drop_half_open_connection(context.transport, address));
  co_return co_await open_volume_call(context.transport, address, node_id, kVolumeCommandMethod);
}

CommandRouter::CommandRouter(const VolumeContext& context, VolumeAccess& access, VolumeCommands& commands,
                             LineageCheck& lineage)
    : context_(context), access_(access), commands_(commands), lineage_(lineage) {
  context_.transport.serve_stream(kVolumeCommandMethod, {"manager", "worker"},
                                  std::bind_front(&CommandRouter::on_call, this));
}

Task<Result<CommandOutput>> CommandRouter::run(VolumeCommand command, Source input, Sink output) {
  Result<std::string> node_id = find_primary_node(command.volume);
  if (!node_id && command.kind == CommandKind::kRestoreBackup &&
      (node_id.error().code == Code::kNotFound || node_id.error().is(kVolumeHasNoData)))
    co_return co_await restore_into_new_volume(std::move(command), std::move(input));
  if (node_id && command.is_for_replica) node_id = co_await find_newest_replica(command.volume);
  CO_TRYV(node_id);
  if (command.kind == CommandKind::kRestoreLocal && !command.node_id.empty() && command.node_id != *node_id)
    co_return co_await restore_from_node(std::move(command));
  if (*node_id != context_.swarm.node_id)
    co_return co_await forward(*node_id, std::move(command), std::move(input), std::move(output));
  co_return co_await run_here(std::move(command), std::move(input), std::move(output));
}

Task<Result<CommandOutput>> CommandRouter::run_here(VolumeCommand command, Source input, Sink output) {
  CopyPtr copy = context_.copies.find_by_name(command.volume);
  const bool is_replica = copy && copy->role() == VolumeRole::kReplica && copy->is_ready_for_role;
  if (!is_replica || !command.is_for_replica || !replica_can_run(command.kind)) {
    CO_TRY(copy, co_await access_.find_primary(command.volume));
  }
  co_return co_await commands_.run(copy, std::move(command), std::move(input), std::move(output));
}

// Returns the reachable replica with the newest complete copy. Only a manager knows that a primary is down.
Task<Result<std::string>> CommandRouter::find_newest_replica(std::string name) {
  const Store* store = context_.swarm.store();
  const ClusterVolume* stored = store ? store->volume_by_name(name) : nullptr;
  const ClusterVolume volume = stored ? *stored : ClusterVolume{};
  std::pair<SnapshotId, std::string> newest;
  for (const std::string& node_id : volume.replicas) {
    const auto version = co_await lineage_.ask(node_id, volume.meta.id);
    if (version && version->is_promotable) newest = std::max(newest, std::pair(version->snapshot, node_id));
  }
  if (!newest.second.empty()) co_return newest.second;
  const Store* current = context_.swarm.store();
  if (!current) co_return fail(Code::kUnavailable, "this node is no longer a manager");
  co_return fail(Code::kConflict, "volume " + name + " is on " + node_name(*current, volume.primary) +
                                      ", which is down, and no complete replica responds; " +
                                      describe_recovery(*current, volume));
}

Task<Result<CommandOutput>> CommandRouter::restore_into_new_volume(VolumeCommand command, Source input) {
  const Store* store = context_.swarm.store();
  const bool is_new = !store || !store->volume_by_name(command.volume);
  CO_TRY(const CopyPtr copy, co_await access_.ensure(command.volume, {}, {}));
  auto output = co_await commands_.run(copy, command, std::move(input), /*output=*/nullptr);
  if (output) output->is_created = true;
  if (output || !is_new) co_return output;
  // A container or another restore may have used the volume meanwhile.
  const auto usage = co_await context_.pool.usage(copy->id());
  if (usage && usage->file_count == 0 && !copy->staging_mutex.locked())
    output.error().reason = &kRestoreLeftEmptyVolume;
  co_return output;
}

// Relays the archive of another node's `local` volume to the primary. That node may be this one.
Task<Result<CommandOutput>> CommandRouter::restore_from_node(VolumeCommand command) {
  CO_TRY(const auto stream, co_await open_command_call(context_, command.node_id));
  VolumeCall call(context_.loop, *stream, std::make_shared<CancelToken>(), kCommandTimeout);
  const VolumeCommand request{CommandKind::kExportLocal, command.volume, command.name};
  CO_TRYV(co_await call.write_message(encode_json(request)));
  bool has_ended = false;
  const Source archive = [&] { return read_chunk(call, has_ended); };
  co_return co_await run({CommandKind::kRestoreBackup, command.volume}, archive, /*output=*/nullptr);
}

Task<Result<BackupInfo>> CommandRouter::check_backup(Source archive) {
  CO_TRY(const BackupResult result,
         co_await context_.streams.check_backup(std::move(archive), /*cancel=*/nullptr));
  BackupInfo info = describe_backup(decode_backup_label(result.label));
  info.has_checksums = result.is_panal_backup;
  info.file_count = result.file_count;
  info.size_bytes = result.size_bytes;
  co_return info;
}

Task<Result<>> CommandRouter::adopt(std::string volume, Labels labels, Labels options) {
  return access_.adopt(std::move(volume), std::move(labels), std::move(options));
}

std::optional<VolumeStatus> CommandRouter::local_status(const std::string& volume) const {
  const CopyPtr copy = context_.copies.find_by_name(volume);
  if (!copy) return std::nullopt;
  const PoolStatus pool = context_.pool.status();
  VolumeStatus status{copy->volume, {}, snapshot_error(pool)};
  const bool is_assigned = copy->ownership == Ownership::kAssigned;
  // An orphaned copy still has the nodes and the operation of its former swarm, which no longer apply.
  if (!is_assigned) {
    status.volume.primary.clear();
    status.volume.replicas.clear();
    status.volume.operation.reset();
  }
  status.reports[is_assigned ? copy->node_id : ""] = report_copy(context_, copy, pool);
  return status;
}

// Returns the ID of the node that must run the volume's commands. For a volume that no swarm manages, that is
// this node's own ID, which may be empty.
Result<std::string> CommandRouter::find_primary_node(const std::string& name) const {
  const Store* store = context_.swarm.store();
  const ClusterVolume* volume = store ? store->volume_by_name(name) : nullptr;
  const CopyPtr copy = context_.copies.find_by_name(name);
  // A worker has no store, so it knows the primary only from the assignment of its own copy.
  if (!volume && copy && copy->ownership == Ownership::kAssigned) volume = &copy->volume;
  if (volume && volume->primary.empty())
    return fail(Code::kConflict, kVolumeHasNoData,
                "volume " + name + " has no data yet, because nothing has used it");
  if (volume) return volume->primary;
  // The swarm has such a volume, but this node does not know its primary.
  if (context_.swarm.volume_names.contains(name))
    return fail(Code::kForbidden,
                "this worker has no copy of volume " + name + ": run the command on a manager");
  if (copy) return context_.swarm.node_id;
  if (context_.host.has_other_volume(name))
    return fail(Code::kInvalid,
                "volume " + name + " does not have the driver panal: \"panal volume adopt\" converts it");
  return fail(Code::kNotFound, "get " + name + ": no such volume");
}

Task<Result<CommandOutput>> CommandRouter::forward(std::string node_id, VolumeCommand command, Source input,
                                                   Sink output) {
  const auto stream = co_await open_command_call(context_, node_id);
  if (!stream) co_return fail(wrap("connect to the primary of volume " + command.volume, stream.error()));
  VolumeCall call(context_.loop, **stream, std::make_shared<CancelToken>(), kCommandTimeout);
  CO_TRYV(co_await call.write_message(encode_json(command)));
  if (input) CO_TRYV(co_await upload(call, std::move(input)));
  for (;;) {
    CO_TRY(const std::string chunk, co_await call.read_message());
    if (chunk.empty()) break;
    if (output) CO_TRYV(co_await output(chunk));
  }
  CO_TRY(const std::string response, co_await call.read_message());
  co_return decode_json<CommandOutput>(response);
}

// Fails unless the peer may run the command. A manager may run all of them. A replica already has the data,
// so it may take and list snapshots, back up and verify.
Result<> CommandRouter::authorize(const Peer& peer, const VolumeCommand& command) const {
  if (peer.role == "manager") return {};
  const CopyPtr copy = context_.copies.find_by_name(command.volume);
  const bool is_replica = copy && copy->ownership == Ownership::kAssigned &&
                          role_of(copy->volume, peer.node_id) == VolumeRole::kReplica;
  const bool keeps_data = replica_can_run(command.kind) || command.kind == CommandKind::kSnapshot ||
                          (command.kind == CommandKind::kVerify && !command.trusts_primary);
  if (is_replica && keeps_data) return {};
  return fail(Code::kForbidden,
              "a worker may not run this command on volume " + command.volume + ": run it on a manager");
}

// Serves a command that another node has forwarded. See kVolumeCommandMethod for the messages.
Task<Result<>> CommandRouter::on_call(Peer peer, RpcStream& stream) {
  VolumeCall call(context_.loop, stream, std::make_shared<CancelToken>(), kCommandRequestTimeout);
  CO_TRY(const std::string request, co_await call.read_message());
  CO_TRY(const auto command, decode_json<VolumeCommand>(request));
  CO_TRYV(authorize(peer, command));
  call.set_timeout(kCommandTimeout);

  bool has_ended = false;
  const Source input = [&] { return read_chunk(call, has_ended); };
  const Sink output = [&](std::string_view data) { return call.write(data); };
  CommandOutput result;
  // An export reads a `local` volume, so this node need not be the primary.
  if (command.kind == CommandKind::kExportLocal) {
    CO_TRYV(co_await commands_.export_local(command.name, output));
  } else {
    CO_TRY(result, co_await run_here(command, input, output));
  }
  CO_TRYV(co_await call.write_message(""));
  co_return co_await call.write_message(encode_json(result));
}

}  // namespace panal
