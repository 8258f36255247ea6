#include "agent/container_attachments.h"

#include <algorithm>

#include "base/log.h"
#include "engine/networks/service_discovery.h"
#include "manager/attachment_messages.h"
#include "network/endpoint_options.h"

namespace panal {

static bool has_attachment(const Container& container) {
  return std::ranges::any_of(container.networks,
                             [](const auto& entry) { return !entry.second.attachment.empty(); });
}

ContainerAttachments::ContainerAttachments(Deps deps) : deps_(deps) {
  for (const auto& [id, live] : deps_.containers.all())
    if (has_attachment(live->record)) attached_containers_.insert(id);
}

void ContainerAttachments::on_container_changed(const Container& container) {
  const bool was_attached = attached_containers_.erase(container.id) != 0;
  const bool is_attached = has_attachment(container);
  if (is_attached) attached_containers_.insert(container.id);
  if (was_attached || is_attached) deps_.changed.emit();
}

// The container records also cover the attachments that an earlier daemon process made.
Executor::AttachmentState ContainerAttachments::state(const std::string& attachment_id) const {
  for (const auto& [container_id, live] : deps_.containers.all())
    for (const auto& [name, endpoint] : live->record.networks)
      // The index is the number of the container's interface, and is -1 while it is not connected.
      if (endpoint.attachment == attachment_id && endpoint.index >= 0 && is_up(live->record.state.phase))
        return Executor::AttachmentState::kRunning;
  return requested_.contains(attachment_id) ? Executor::AttachmentState::kPending
                                            : Executor::AttachmentState::kNone;
}

static AttachRequest make_attach_request(const Container& container, const std::string& network,
                                         const Endpoint& endpoint) {
  AttachRequest request{.id = endpoint.attachment,
                        .network = network,
                        .container_id = container.id,
                        .name = container.name,
                        .address = endpoint.ipam.ipv4_address,
                        .aliases = endpoint.aliases,
                        .ipv6_disabled = disables_ipv6(container.host.sysctls),
                        .is_ingress_proxy = container.is_system};
  // The container's short ID and its hostname are DNS names, too.
  for (const std::string& name : {container.id.substr(0, 12), container.hostname}) {
    const bool is_known =
        name == container.name || std::ranges::find(request.aliases, name) != request.aliases.end();
    if (!name.empty() && !is_known) request.aliases.push_back(name);
  }
  return request;
}

Task<Result<ClusterAttachment>> ContainerAttachments::attach(const Container& container, std::string network,
                                                             const Endpoint& endpoint) {
  if (!is_in_swarm()) co_return fail(Code::kNotFound, "network " + network + " not found");
  const AttachRequest request = make_attach_request(container, network, endpoint);
  requested_.insert(request.id);
  auto attachment = co_await request_attachment(request.id, encode_json(request));
  if (!attachment) detach(request.id);
  co_return attachment;
}

// Asks the leader for an address on the network, and creates that network on this node. `request` is an
// encoded AttachRequest.
Task<Result<ClusterAttachment>> ContainerAttachments::request_attachment(std::string attachment_id,
                                                                         std::string request) {
  CO_TRY(const std::string body, co_await deps_.call_leader(kAttachMethod, std::move(request)));
  CO_TRY(const auto response, decode_json<AttachResponse>(body));
  CO_TRYV(co_await deps_.networks.prepare_attachment(attachment_id, response.network));
  co_return ClusterAttachment{response.network.network.name, response.address};
}

// The leader removes the attachment's task once the worker has reported it as shut down.
void ContainerAttachments::detach(const std::string& attachment_id) {
  requested_.erase(attachment_id);
  reclaiming_.erase(attachment_id);
  deps_.networks.release_attachment(attachment_id);
  deps_.changed.emit();
}

// `assignments` is used only before the first co_await. If it is merely older than an attachment, the leader
// takes the request for a retry.
Task<void> ContainerAttachments::reclaim_lost(const Assignments& assignments) {
  const auto is_assigned = [&](const std::string& id) {
    return std::ranges::any_of(assignments.tasks,
                               [&](const ClusterTask& task) { return task.meta.id == id; });
  };
  std::vector<AttachRequest> requests;
  for (const std::string& container_id : attached_containers_) {
    const LivePtr live = deps_.containers.records().get(container_id);
    // The ingress proxy reconnects by itself.
    if (!live || !is_up(live->record.state.phase) || live->record.is_system) continue;
    for (const auto& [name, endpoint] : live->record.networks) {
      if (endpoint.attachment.empty() || is_assigned(endpoint.attachment) ||
          !reclaiming_.insert(endpoint.attachment).second)
        continue;
      requests.push_back(make_attach_request(live->record, endpoint.network_id, endpoint));
      requests.back().address = endpoint.ip_address;
    }
  }

  for (const AttachRequest& request : requests) {
    if (!is_in_swarm()) co_return;
    const auto response = co_await deps_.call_leader(kAttachMethod, encode_json(request));
    if (!response && (response.error().code == Code::kForbidden || response.error().code == Code::kNotFound))
      log::warn("failed to restore a container's attachment to a swarm network; restart the container",
                {{"container", request.container_id}, {"error", response.error().message}});
    else
      reclaiming_.erase(request.id);
  }
}

Task<void> ContainerAttachments::disconnect_all() {
  std::vector<std::pair<LivePtr, std::string>> attached;
  for (const auto& [id, live] : deps_.containers.all())
    for (const auto& [name, endpoint] : live->record.networks)
      if (!endpoint.attachment.empty()) attached.emplace_back(live, name);

  for (const auto& [live, name] : attached)
    if (const auto disconnected =
            co_await deps_.containers.networking().disconnect(live, name, /*force=*/true);
        !disconnected)
      log::warn("failed to disconnect a container from a swarm network",
                {{"container", live->record.id}, {"network", name}, {"error", disconnected.error().message}});
}

std::optional<std::vector<std::string>> ContainerAttachments::lookup_name(const std::string& network_id,
                                                                          const NameQuery& query) const {
  const NetworkTable* table = deps_.tables.find(network_id);
  return table ? resolve_name(*table, query, deps_.tables.unreachable_nodes) : std::nullopt;
}

std::optional<std::string> ContainerAttachments::lookup_address(const std::string& network_id,
                                                                const std::string& address) const {
  const NetworkTable* table = deps_.tables.find(network_id);
  return table ? resolve_address(*table, address) : std::nullopt;
}

}  // namespace panal
