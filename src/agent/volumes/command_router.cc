#include "agent/volumes/command_router.h"

#include <array>

#include "agent/volumes/copy_report.h"
#include "agent/volumes/volume_call.h"
#include "model/enum_names.h"
#include "swarm/transport.h"
#include "swarm/volumes/report_json.h"

namespace panal {

using CommandKind = VolumeCommand::Kind;

// The caller sends a VolumeCommand, and for a restore the chunks of the archive and an empty message. The
// server sends the chunks of a backup, an empty message and the CommandOutput.
static constexpr const char* kVolumeCommandMethod = "/panal.Node/VolumeCommand";
static constexpr Duration kCommandRequestTimeout = 10s;
// A verification is silent until it ends. TCP keepalives detect a node that has vanished.
static constexpr Duration kCommandTimeout = 24h;

static constexpr std::array<std::string_view, 9> kCommandNames = {
    "snapshot",         "list-snapshots", "remove-snapshot", "backup",      "verify",
    "restore-snapshot", "restore-local",  "restore-backup",  "export-local"};
static std::string_view name_of(CommandKind kind) { return kCommandNames[static_cast<size_t>(kind)]; }
static bool from_name(std::string_view name, CommandKind& kind) {
  return find_enum(kCommandNames, name, kind);
}

template <class A>
void fields(A& a, VolumeCommand& c) {
  a("Kind", c.kind);
  a("Volume", c.volume);
  a.opt("Name", c.name);
}
template <class A>
void fields(A& a, ReplicaCheck& c) {
  a("NodeID", c.node_id);
  a.opt("RepairedFiles", c.repaired_files);
  a.opt("Error", c.error);
}
template <class A>
void fields(A& a, CommandOutput& o) {
  a.opt("Snapshots", o.snapshots);
  a.opt("Checks", o.checks);
  a.opt("SavedAs", o.saved_as);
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

CommandRouter::CommandRouter(const VolumeContext& context, VolumeAccess& access, VolumeCommands& commands)
    : context_(context), access_(access), commands_(commands) {
  context_.transport.serve_stream(kVolumeCommandMethod, {"manager", "worker"},
                                  std::bind_front(&CommandRouter::on_call, this));
}

Task<Result<NamedSnapshot>> CommandRouter::snapshot(std::string volume, std::string name) {
  CO_TRY(CommandOutput output, co_await run({CommandKind::kSnapshot, std::move(volume), std::move(name)}));
  if (output.snapshots.empty()) co_return fail(Code::kInternal, "the primary did not name the snapshot");
  co_return std::move(output.snapshots.front());
}

Task<Result<std::vector<NamedSnapshot>>> CommandRouter::list_snapshots(std::string volume) {
  CO_TRY(CommandOutput output, co_await run({CommandKind::kListSnapshots, std::move(volume)}));
  co_return std::move(output.snapshots);
}

Task<Result<>> CommandRouter::remove_snapshot(std::string volume, std::string name) {
  CO_TRYV(co_await run({CommandKind::kRemoveSnapshot, std::move(volume), std::move(name)}));
  co_return Result<>{};
}

Task<Result<>> CommandRouter::backup(std::string volume, std::string snapshot, Sink sink) {
  CO_TRYV(co_await run({CommandKind::kBackup, std::move(volume), std::move(snapshot)}, /*input=*/nullptr,
                       std::move(sink)));
  co_return Result<>{};
}

Task<Result<std::string>> CommandRouter::restore(std::string volume, RestoreRequest request) {
  using From = RestoreRequest::From;
  CO_TRY(const std::string primary, find_primary_node(volume));
  Result<CommandOutput> output;
  if (request.from == From::kBackup)
    output = co_await run({CommandKind::kRestoreBackup, volume}, std::move(request.backup));
  else if (request.from == From::kSnapshot)
    output = co_await run({CommandKind::kRestoreSnapshot, volume, request.name});
  else if (request.node_id.empty() || request.node_id == primary)
    output = co_await run({CommandKind::kRestoreLocal, volume, request.name});
  else
    output = co_await restore_from_node(volume, std::move(request));
  CO_TRYV(output);
  co_return std::move(output->saved_as);
}

// Relays the archive of another node's `local` volume to the primary. That node may be this one.
Task<Result<CommandOutput>> CommandRouter::restore_from_node(std::string volume, RestoreRequest request) {
  CO_TRY(const auto stream, co_await open_volume_call(context_.transport, address_of(request.node_id),
                                                      request.node_id, kVolumeCommandMethod));
  VolumeCall call(context_.loop, *stream, std::make_shared<CancelToken>(), kCommandTimeout);
  const VolumeCommand command{CommandKind::kExportLocal, volume, request.name};
  CO_TRYV(co_await call.write_message(encode_json(command)));
  bool has_ended = false;
  co_return co_await run({CommandKind::kRestoreBackup, volume}, [&] { return read_chunk(call, has_ended); });
}

Task<Result<std::vector<ReplicaCheck>>> CommandRouter::verify(std::string volume) {
  CO_TRY(CommandOutput output, co_await run({CommandKind::kVerify, std::move(volume)}));
  co_return std::move(output.checks);
}

Task<Result<>> CommandRouter::adopt(std::string volume, Labels labels, Labels options) {
  return access_.adopt(std::move(volume), std::move(labels), std::move(options));
}

std::optional<VolumeStatus> CommandRouter::local_status(const std::string& volume) const {
  const CopyPtr copy = context_.copies.find_by_name(volume);
  if (!copy) return std::nullopt;
  VolumeStatus status{copy->volume, {}, snapshot_error(context_.pool.status())};
  const bool is_assigned = copy->ownership == Ownership::kAssigned;
  // An orphaned copy still has the nodes and the operation of its former swarm, which no longer apply.
  if (!is_assigned) {
    status.volume.primary.clear();
    status.volume.replicas.clear();
    status.volume.operation.reset();
  }
  status.reports[is_assigned ? copy->node_id : ""] = report_copy(*copy, context_.host);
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
    return fail(Code::kConflict, "volume " + name + " has no data yet, because nothing has used it");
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

// Returns an empty string for an unknown node. Only a manager knows the nodes that share no volume with it.
std::string CommandRouter::address_of(const std::string& node_id) const {
  if (const auto it = context_.swarm.peers.find(node_id); it != context_.swarm.peers.end())
    return it->second.address;
  const Store* store = context_.swarm.store();
  const Node* node = store ? store->node(node_id) : nullptr;
  return node ? peer_address(store->cluster.transport, *node) : "";
}

Task<Result<CommandOutput>> CommandRouter::run(VolumeCommand command, Source input, Sink output) {
  CO_TRY(const std::string primary, find_primary_node(command.volume));
  if (primary != context_.swarm.node_id)
    co_return co_await forward(primary, std::move(command), std::move(input), std::move(output));
  CO_TRY(const CopyPtr copy, co_await access_.find_primary(command.volume));
  co_return co_await commands_.run(copy, std::move(command), std::move(input), std::move(output));
}

Task<Result<CommandOutput>> CommandRouter::forward(std::string node_id, VolumeCommand command, Source input,
                                                   Sink output) {
  const auto stream =
      co_await open_volume_call(context_.transport, address_of(node_id), node_id, kVolumeCommandMethod);
  if (!stream) co_return fail(wrap("connect to the primary of volume " + command.volume, stream.error()));
  VolumeCall call(context_.loop, **stream, std::make_shared<CancelToken>(), kCommandTimeout);
  CO_TRYV(co_await call.write_message(encode_json(command)));
  if (input) CO_TRYV(co_await upload(call, std::move(input)));
  // The server first sends the output, if any, then an empty message, and then the result.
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
  const bool keeps_data = command.kind == CommandKind::kSnapshot ||
                          command.kind == CommandKind::kListSnapshots ||
                          command.kind == CommandKind::kBackup || command.kind == CommandKind::kVerify;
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
    CO_TRY(const CopyPtr copy, co_await access_.find_primary(command.volume));
    CO_TRY(result, co_await commands_.run(copy, command, input, output));
  }
  CO_TRYV(co_await call.write_message(""));
  co_return co_await call.write_message(encode_json(result));
}

}  // namespace panal
