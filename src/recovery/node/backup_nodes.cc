#include "recovery/node/backup_nodes.h"

#include "agent/volumes/volume_call.h"
#include "recovery/node/download.h"
#include "recovery/node/inventory.h"
#include "recovery/node/suspension.h"
#include "recovery/node/uploader.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

// The caller sends a NodeRequest. The node sends its NodeReply messages, and then an empty one.
static constexpr const char* kBackupMethod = "/panal.Node/Backup";
static constexpr Duration kInventoryTimeout = 30s;
// The first upload of a large volume over a home connection can take days.
static constexpr Duration kItemTransferTimeout = std::chrono::days(14);

BackupNodes::BackupNodes(const BackupEngine& engine, SwarmNode& swarm) : engine_(engine), swarm_(swarm) {
  swarm_.transport().serve_stream(kBackupMethod, {"manager"},
                                  [this](Peer, RpcStream& stream) { return on_call(stream); });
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
  if (is_older(node, kRelease10))
    co_return fail(Code::kUnsupported, "it runs Panal " + node.description.engine_version + ": upgrade it");
  CO_TRY(const auto stream,
         co_await open_volume_call(swarm_.transport(), peer_address(swarm_.transport_settings(), node),
                                   node.meta.id, kBackupMethod));
  VolumeCall call(engine_.restic.loop, *stream, std::move(cancel),
                  request.operation == "list" ? kInventoryTimeout : kItemTransferTimeout);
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
    const OwnImages own_images =
        swarm_.manager() || !swarm_.is_member() ? OwnImages::kInclude : OwnImages::kOmit;
    co_return co_await send_reply({.inventory = take_inventory(engine_, request, own_images)});
  }
  if (request.operation == "upload") {
    const auto lock = co_await upload_mutex_.lock(loop);
    Uploader uploader(engine_, std::move(request), std::move(send_reply), std::move(cancel));
    co_await uploader.run();
    co_return Result<>{};
  }
  if (request.operation != "download" || request.transfers.size() != 1)
    co_return fail(Code::kUnsupported, "unknown operation of a backup");
  const auto lock = co_await download_mutex_.lock(loop);
  const Transfer& transfer = request.transfers.front();
  Repository repository(engine_.restic, request.access(transfer), cancel);
  CO_TRY(std::string saved_as, co_await download_item(engine_, transfer.item, repository));
  co_return co_await send_reply({.saved_as = std::move(saved_as), .warning = repository.extract_warning()});
}

Task<void> BackupNodes::recover() {
  const auto lock = co_await upload_mutex_.lock(engine_.restic.loop);
  co_await resume_containers(engine_);
}

}  // namespace panal
