#include "recovery/node/backup_nodes.h"

#include <algorithm>

#include "agent/volumes/volume_call.h"
#include "recovery/node/consistent_upload.h"
#include "recovery/node/copy_comparison.h"
#include "recovery/node/download.h"
#include "recovery/node/file_download.h"
#include "recovery/node/host_path_download.h"
#include "recovery/node/inventory.h"
#include "recovery/node/ledger.h"
#include "recovery/node/project_files.h"
#include "recovery/node/project_steps.h"
#include "recovery/node/standalone.h"
#include "recovery/node/suspension.h"
#include "recovery/node/uploader.h"
#include "recovery/state/data_loss.h"

namespace panal {

// The caller sends a NodeRequest. The node sends its NodeReply messages, and then an empty one.
static constexpr const char* kBackupMethod = "/panal.Node/Backup";
static constexpr Duration kInventoryTimeout = 30s;
// The first upload of a large volume over a home connection can take days.
static constexpr Duration kItemTransferTimeout = std::chrono::days(14);

BackupNodes::BackupNodes(const BackupEngine& engine, SwarmNode& swarm) : engine_(engine), swarm_(swarm) {
  swarm_.transport().serve_stream(kBackupMethod, {"manager"},
                                  [this](Peer, RpcStream& stream) { return on_call(stream); });
  discard_subscription_ = engine_.volumes.discarded.subscribe([this](const Volume& volume) {
    if (!volume.anonymous)
      record_discarded(engine_, {.name = volume.name, .origin = {.created = volume.created}});
  });
}

// ---- The manager's side

Task<Result<>> BackupNodes::call(std::string node_id, NodeRequest request, SendReply on_reply,
                                 Cancel cancel) {
  Loop& loop = engine_.restic.loop;
  const auto own_cancel = std::make_shared<CancelToken>();
  const auto find_ready_node = [&]() -> const Node* {
    const Node* node = swarm_.manager() ? swarm_.manager()->store().node(node_id) : nullptr;
    return node && node->state != NodeState::kDown ? node : nullptr;
  };
  const bool is_local = node_id == swarm_.node_id();
  if (!is_local && !find_ready_node()) co_return fail(Code::kUnavailable, "the node is down");

  const auto cancel_if_down = [&]() -> Task<void> {
    if (co_await poll_until(loop, 1s, [&] { return !find_ready_node(); }, std::nullopt, own_cancel.get()))
      own_cancel->cancel();
  };
  Scope scope;
  cancel->on_cancel(&scope, [own_cancel] { own_cancel->cancel(); });
  if (!is_local) scope.spawn(cancel_if_down());
  auto result = co_await (
      is_local ? handle(std::move(request), std::move(on_reply), own_cancel)
               : call_other_node(*find_ready_node(), std::move(request), std::move(on_reply), own_cancel));
  cancel->remove_callback(&scope);
  if (!result && own_cancel->is_cancelled() && !cancel->is_cancelled())
    result = fail(Code::kUnavailable, "the node is down");
  own_cancel->cancel();
  co_await scope.join();
  co_return result;
}

Task<Result<NodeReply>> BackupNodes::ask(std::string node_id, NodeRequest request, Cancel cancel) {
  Result<NodeReply> reply = fail(Code::kInternal, "the node has sent no reply");
  const SendReply keep = [&reply](NodeReply received) -> Task<Result<>> {
    reply = std::move(received);
    co_return Result<>{};
  };
  CO_TRYV(co_await call(std::move(node_id), std::move(request), keep, std::move(cancel)));
  co_return reply;
}

Task<Result<>> BackupNodes::call_other_node(Node node, NodeRequest request, SendReply on_reply,
                                            Cancel cancel) {
  CO_TRY(const auto stream,
         co_await open_volume_call(swarm_.transport(), peer_address(swarm_.transport_settings(), node),
                                   node.meta.id, kBackupMethod));
  VolumeCall call(engine_.restic.loop, *stream, std::move(cancel),
                  request.operation == "list" || request.operation == project_restore::kSurvey
                      ? kInventoryTimeout
                      : kItemTransferTimeout);
  CO_TRYV(co_await call.write_message(encode_json(request)));
  for (size_t count = 0; count <= request.transfers.size() + 1; ++count) {
    CO_TRY(const std::string message, co_await call.read_message());
    if (message.empty()) co_return Result<>{};
    CO_TRY(NodeReply reply, decode_json<NodeReply>(message));
    CO_TRYV(co_await on_reply(std::move(reply)));
  }
  co_return fail(Code::kInvalid, "the node has sent too many replies");
}

// ---- The node's side

Task<Result<>> BackupNodes::on_call(RpcStream& stream) {
  CO_TRY(const auto message, co_await stream.read());
  CO_TRY(NodeRequest request, decode_json<NodeRequest>(message.value_or("")));
  const auto cancel = std::make_shared<CancelToken>();
  const auto cancel_when_closed = [&]() -> Task<void> {
    co_await stream.wait_closed();
    cancel->cancel();
  };
  Scope scope;
  scope.spawn(cancel_when_closed());
  const SendReply send = [&stream](NodeReply reply) { return stream.write(encode_json(reply)); };
  auto result = co_await handle(std::move(request), send, cancel);
  if (result) result = co_await stream.write("");
  stream.stop_reading();
  co_await scope.join();
  co_return result;
}

Task<Result<>> BackupNodes::handle(NodeRequest request, SendReply send_reply, Cancel cancel) {
  Loop& loop = engine_.restic.loop;
  if (request.operation == "list") {
    CO_TRY(NodeInventory inventory, co_await take_inventory(engine_, request, unread_items_));
    co_return co_await send_reply({.inventory = std::move(inventory)});
  }
  if (request.operation == "upload")
    co_return co_await upload(std::move(request), std::move(send_reply), std::move(cancel));
  if (request.operation == kUploadProjectFiles && request.transfers.size() == 1) {
    const auto lock = co_await upload_mutex_.lock(loop);
    co_return co_await send_reply(co_await upload_project_files(engine_, request, std::move(cancel)));
  }
  if (request.operation == "compare" && request.transfers.size() == 1) {
    Repository repository(engine_.restic, request.access(request.transfers.front()), std::move(cancel));
    CO_TRY(const bool has_data, co_await has_data_of_copy(engine_, request.transfers.front().item,
                                                          ContentComparison::Origin::kOther, repository));
    co_return co_await send_reply({.has_kept_original = has_data});
  }
  if (request.operation == project_restore::kSurvey)
    co_return co_await send_reply(co_await project_restore::survey_node(engine_, request.project));
  const auto lock = co_await download_mutex_.lock(loop);
  if (!request.project.empty()) {
    CO_TRY(NodeReply reply, co_await project_restore::take_node_step(engine_, request, std::move(cancel)));
    co_return co_await send_reply(std::move(reply));
  }
  if (request.operation == "file" && request.transfers.size() == 1) {
    CO_TRY(NodeReply reply, co_await download_file(engine_, request, std::move(cancel)));
    co_return co_await send_reply(std::move(reply));
  }
  if (request.operation == "containers") {
    CO_TRY(auto notes, co_await restore_standalone(engine_, std::move(request), std::move(cancel)));
    co_return co_await send_reply({.notes = std::move(notes)});
  }
  if (request.operation != "download" || request.transfers.empty())
    co_return fail(Code::kUnsupported, "unknown operation of a backup");
  CO_TRY(NodeReply reply, co_await download_items(engine_, request, std::move(cancel)));
  co_return co_await send_reply(std::move(reply));
}

// Fails unless the item still has the data that its inventory has described.
static Task<Result<>> confirm_origin(const BackupEngine& engine, const BackupItem& item) {
  const auto found = co_await find_data(engine, item);
  if (!found && found.error().is(kUnresponsiveShare)) co_return fail(found.error());
  if (!found || compare_origins(item, found->origin, item.is_file) != DataLoss::kNone)
    co_return fail(Code::kConflict, "it was replaced or unmounted during the backup");
  co_return co_await engine.restic.shares.access(UserPath(found->path.real_path),
                                                 &check_no_unfinished_restore);
}

Task<Result<>> BackupNodes::upload(NodeRequest request, SendReply send_reply, Cancel cancel) {
  const auto lock = co_await upload_mutex_.lock(engine_.restic.loop);
  CO_TRY(const Ledger ledger, read_ledger(engine_.db));
  std::map<std::string, std::string> real_paths;
  for (const auto& [item, password] : request.transfers)
    if (ledger.contains(item.name)) real_paths[item.host_path()] = ledger.at(item.name).real_path;

  // Hours may have passed since the inventory.
  const SendReply confirm_and_send = [&](NodeReply reply) -> Task<Result<>> {
    const BackupItem& item = request.transfers.at(reply.index).item;
    const auto unread = unread_items_.find(item.name);
    if (reply.error.empty() && item.is_per_node() && unread != unread_items_.end())
      reply.error = unread->second.message;
    if (reply.error.empty() && item.is_per_node() && item.origin != DataOrigin{})
      if (const auto confirmed = co_await confirm_origin(engine_, item); !confirmed)
        reply.error = confirmed.error().message;
    co_return co_await send_reply(std::move(reply));
  };
  Uploader uploader(engine_, request, confirm_and_send, std::move(cancel), std::move(real_paths));
  co_await uploader.run();
  co_return Result<>{};
}

Task<void> BackupNodes::recover() {
  const auto lock = co_await upload_mutex_.lock(engine_.restic.loop);
  co_await resume_containers(engine_);
  co_await remove_local_copies(engine_);
}

}  // namespace panal
