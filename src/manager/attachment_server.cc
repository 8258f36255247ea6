#include "manager/attachment_server.h"

#include <algorithm>

#include "manager/attachment_messages.h"
#include "manager/leader_errors.h"
#include "manager/proxy_attachments.h"
#include "model/ingress_attachment.h"
#include "network/endpoint_options.h"
#include "store/rules.h"

namespace panal {

static constexpr Duration kAllocationTimeout = 15s;
static constexpr size_t kMaxAttachRequestBytes = 64 << 10;
static constexpr std::ptrdiff_t kMaxAttachmentsPerNode = 4096;
static constexpr size_t kAttachmentIdLength = 25;
static constexpr size_t kMaxAttachmentNameBytes = 255;
static constexpr size_t kMaxAttachmentAliases = 256;

// Checks that the node may create this attachment, and returns the ID of the requested network.
static Result<std::string> check_attach_request(const Store& store, const std::string& node_id,
                                                const AttachRequest& request) {
  const ClusterNetwork* network = find_network(store, request.network);
  if (!network) return fail(Code::kNotFound, "network " + request.network + " not found");
  // A node's HTTP ingress proxy may join any network that a route leads to, even if it is not attachable.
  const bool is_routed = request.is_ingress_proxy && is_routed_network(store, network->meta.id);
  if (!(network->network.attachable || is_routed) || network->network.ingress)
    return fail(Code::kForbidden, "Could not attach to network " + request.network +
                                      ": rpc error: code = PermissionDenied desc = network " +
                                      request.network + " not manually attachable");
  if (!store.node(node_id)) return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");
  if (request.id.size() != kAttachmentIdLength || request.name.size() > kMaxAttachmentNameBytes ||
      request.aliases.size() > kMaxAttachmentAliases)
    return fail(Code::kInvalid, "invalid network attachment request");

  // The task already exists if this request is a retry, to which the limits below do not apply.
  const ClusterTask* existing = store.task(request.id);
  if (existing && existing->node_id != node_id)
    return fail(Code::kForbidden, "the network attachment belongs to another node");
  const auto is_attachment_task = [&](const std::string& id) { return is_attachment(*store.task(id)); };
  if (!existing && std::ranges::count_if(store.indexes.tasks_by_node(node_id), is_attachment_task) >=
                       kMaxAttachmentsPerNode)
    return fail(Code::kForbidden,
                "this node has reached the limit of standalone containers attached to swarm networks");
  if (!existing && request.is_ingress_proxy) TRYV(check_room_for_proxy(store, *network));
  return network->meta.id;
}

// Returns the command that stores the attachment as a task without a service. The task's `service_name` holds
// the name from the request, and its sysctls and labels hold the request's two flags.
static Command create_attachment_task(const AttachRequest& request, const std::string& node_id,
                                      const std::string& network_id, WallTime now) {
  ClusterTask task;
  task.meta.id = request.id;
  task.meta.created = now;
  task.service_name = request.name;
  task.node_id = node_id;
  task.spec.runtime = kAttachmentRuntime;
  task.status.time = now;
  task.status.container_id = request.container_id;
  task.networks = {{network_id, request.address, request.aliases}};
  if (request.ipv6_disabled) task.spec.container.sysctls[kDisableIpv6Sysctl] = "1";
  if (request.is_ingress_proxy) task.spec.container.labels[kProxyAttachmentLabel] = "";

  Command command;
  command.time = now;
  // The base version 0 requires that the task does not exist yet.
  command.put(Kind::kTask, std::move(task), 0);
  return command;
}

void AttachmentServer::start() {
  transport_.serve(kAttachMethod, {"manager", "worker"}, std::bind_front(&AttachmentServer::on_attach, this));
}

Task<void> AttachmentServer::join() { return transport_.stop_serving(kAttachMethod); }

// Serves one attach request, and responds with the network and the allocated address. If the wait times out
// or this manager loses its leadership, it responds with a redirect to the leader.
Task<Result<std::string>> AttachmentServer::on_attach(Peer peer, std::string bytes) {
  if (!raft_.is_leader()) co_return redirect_to_leader(raft_.leader_address());
  if (bytes.size() > kMaxAttachRequestBytes)
    co_return fail(Code::kTooLarge, "invalid network attachment request");
  CO_TRY(const auto request, decode_json<AttachRequest>(bytes));

  const Store& store = raft_.store();
  CO_TRY(const std::string network_id, check_attach_request(store, peer.node_id, request));
  if (!store.task(request.id)) {  // Otherwise, this request is a retry.
    CO_TRYV(
        co_await raft_.append(create_attachment_task(request, peer.node_id, network_id, loop_.wall_now())));
    wake_leader_.notify(loop_);
  }

  // The task leaves the state "new" once the leader loop has allocated its address or rejected it.
  const MonoTime deadline = loop_.now() + kAllocationTimeout;
  while (loop_.now() < deadline && raft_.is_leader()) {
    const ClusterTask* task = store.task(request.id);
    const ClusterNetwork* network = store.network(network_id);
    if (!task || !network) co_return fail(Code::kNotFound, "network " + request.network + " not found");
    if (task->status.state == TaskState::kRejected) co_return fail(Code::kForbidden, task->status.error);
    if (task->status.state != TaskState::kNew)
      co_return encode_json(AttachResponse{*network, task->networks.at(0).address});
    (void)co_await raft_.changed().wait(loop_, 1s);
  }
  co_return redirect_to_leader(raft_.leader_address());
}

}  // namespace panal
