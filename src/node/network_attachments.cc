#include "node/network_attachments.h"

#include <algorithm>

#include "agent/agent.h"
#include "agent/task_executor.h"
#include "base/log.h"
#include "network/endpoint_options.h"
#include "store/rules.h"

namespace panal {

static constexpr Duration kAllocationTimeout = 15s;
static constexpr size_t kMaxAttachRequestBytes = 64 << 10;
static constexpr std::ptrdiff_t kMaxAttachmentsPerNode = 4096;

// ---- The leader

Task<Result<std::string>> Manager::on_attach(Peer peer, std::string bytes) {
  if (!replica_->is_ready() || stopping_)
    co_return fail(Code::kUnavailable, "not the leader: " + leader_address());
  if (bytes.size() > kMaxAttachRequestBytes)
    co_return fail(Code::kTooLarge, "invalid network attachment request");
  CO_TRY(const auto request, decode_json<AttachRequest>(bytes));
  const ClusterNetwork* n = find_network(store_, request.network);
  if (!n) co_return fail(Code::kNotFound, "network " + request.network + " not found");
  if (!n->network.attachable || n->network.ingress)
    co_return fail(Code::kForbidden, "Could not attach to network " + request.network +
                                         ": rpc error: code = PermissionDenied desc = network " +
                                         request.network + " not manually attachable");
  if (!store_.node(peer.node_id))
    co_return fail(Code::kForbidden, "node " + peer.node_id + " is not part of this swarm");
  if (request.id.size() != 25 || request.name.size() > 255 || request.aliases.size() > 256)
    co_return fail(Code::kInvalid, "invalid network attachment request");
  const std::string network_id = n->meta.id;
  if (const ClusterTask* known = store_.task(request.id); known && known->node_id != peer.node_id)
    co_return fail(Code::kForbidden, "the network attachment belongs to another node");
  const auto is_attachment_task = [&](const std::string& id) { return is_attachment(*store_.task(id)); };
  if (!store_.task(request.id) && std::ranges::count_if(store_.indexes.tasks_by_node(peer.node_id),
                                                        is_attachment_task) >= kMaxAttachmentsPerNode)
    co_return fail(Code::kForbidden,
                   "this node has reached the limit of standalone containers attached to swarm networks");
  if (!store_.task(request.id)) {
    ClusterTask t;
    t.meta.id = request.id;
    t.meta.created = deps_.loop.wall_now();
    t.service_name = request.name;
    t.node_id = peer.node_id;
    t.spec.runtime = kAttachmentRuntime;
    t.status.time = t.meta.created;
    t.status.container_id = request.container_id;
    t.networks = {{network_id, request.address, request.aliases}};
    if (request.ipv6_disabled) t.spec.container.sysctls[kDisableIpv6Sysctl] = "1";
    Command command;
    command.time = t.meta.created;
    command.put(Kind::kTask, std::move(t), 0);
    CO_TRYV(co_await append_command(std::move(command)));
    work_.notify(deps_.loop);
  }
  const MonoTime deadline = deps_.loop.now() + kAllocationTimeout;
  while (deps_.loop.now() < deadline && replica_->is_ready()) {
    const ClusterTask* t = store_.task(request.id);
    const ClusterNetwork* network = store_.network(network_id);
    if (!t || !network) co_return fail(Code::kNotFound, "network " + request.network + " not found");
    if (t->status.state == TaskState::kRejected) co_return fail(Code::kForbidden, t->status.error);
    if (t->status.state != TaskState::kNew) {
      AttachResponse response{*network, t->networks.at(0).address};
      co_return encode_json(response);
    }
    (void)co_await changed_.wait(deps_.loop, 1s);
  }
  co_return fail(Code::kUnavailable, "not the leader: " + leader_address());
}

// ---- The requesting node

Task<Result<ClusterAttachment>> TaskExecutor::attach(const Container& c, std::string network,
                                                     const Endpoint& endpoint) {
  if (!call_leader) co_return fail(Code::kNotFound, "network " + network + " not found");
  AttachRequest request{endpoint.attachment,        network,         c.id, c.name,
                        endpoint.ipam.ipv4_address, endpoint.aliases};
  request.ipv6_disabled = disables_ipv6(c.host.sysctls);
  for (const std::string& name : {c.id.substr(0, 12), c.hostname})
    if (!name.empty() && name != c.name && std::ranges::find(request.aliases, name) == request.aliases.end())
      request.aliases.push_back(name);
  attachments_[endpoint.attachment] = "";
  const auto request_attachment = [&]() -> Task<Result<ClusterAttachment>> {
    CO_TRY(const std::string bytes, co_await call_leader(kAttachMethod, encode_json(request)));
    CO_TRY(const auto response, decode_json<AttachResponse>(bytes));
    auto lock = co_await mutex_.lock(deps_.loop);
    attachments_[endpoint.attachment] = response.network.meta.id;
    CO_TRYV(co_await ensure_overlay(response.network));
    co_return ClusterAttachment{response.network.network.name, response.address};
  };
  auto attachment = co_await request_attachment();
  if (!attachment) detach(endpoint.attachment);
  co_return attachment;
}

void TaskExecutor::detach(const std::string& id) {
  attachments_.erase(id);
  if (on_attachments_changed) on_attachments_changed();
}

// The container records also cover the attachments that an earlier daemon process made.
Executor::AttachmentState TaskExecutor::attachment_state(const std::string& id) {
  for (const auto& [container_id, live] : deps_.containers.all())
    for (const auto& [name, e] : live->record.networks) {
      if (e.attachment != id || e.index < 0) continue;
      const Phase phase = live->record.state.phase;
      return is_up(phase)                ? AttachmentState::kRunning
             : attachments_.contains(id) ? AttachmentState::kPending
                                         : AttachmentState::kNone;
    }
  return attachments_.contains(id) ? AttachmentState::kPending : AttachmentState::kNone;
}

bool TaskExecutor::has_attachment_on(const std::string& network_id) const {
  return std::ranges::any_of(attachments_, [&](const auto& a) { return a.second == network_id; });
}

// ---- Status reports of the agent

void Agent::report_attachments() {
  for (auto& [id, known] : attachments_) {
    const auto now = deps_.executor.attachment_state(id);
    const TaskState state = now == Executor::AttachmentState::kRunning ? TaskState::kRunning
                            : now == Executor::AttachmentState::kNone  ? TaskState::kShutdown
                                                                       : TaskState::kAssigned;
    if (state <= known.state) continue;
    known.state = state;
    known.healthy = state == TaskState::kRunning;
    known.message = state == TaskState::kRunning ? "started" : "shutdown";
    pending_statuses_[id] = known;
    wake_session_.notify(deps_.loop);
  }
}

void Agent::apply_attachments(const Assignments& a) {
  std::map<std::string, TaskStatus> next;
  for (const auto& t : a.tasks)
    if (is_attachment(t)) {
      TaskStatus assigned;
      assigned.state = TaskState::kAssigned;
      auto it = attachments_.find(t.meta.id);
      next.emplace(t.meta.id, it != attachments_.end() ? it->second : assigned);
    }
  attachments_ = std::move(next);
  report_attachments();
}

}  // namespace panal
