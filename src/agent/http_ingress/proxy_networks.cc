#include "agent/http_ingress/proxy_networks.h"

#include "base/log.h"

namespace panal {

static constexpr Duration kProxyConnectRetryDelay = 3s;
// In a large swarm, the leader may refuse thousands of proxies for lack of addresses.
static constexpr Duration kProxyRefusedRetryDelay = 60s;
// Assignments that were sent before a new attachment may still arrive for this long.
static constexpr Duration kAttachmentGracePeriod = 10s;

void ProxyNetworks::reconcile(Names desired, std::set<std::string> kept) {
  desired_ = std::move(desired);
  kept_ = std::move(kept);
  std::erase_if(failures_, [this](const auto& failure) { return !desired_.contains(failure.first); });
  if (is_settled()) scope_.spawn(run());
}

void ProxyNetworks::set_assigned_tasks(const std::set<std::string_view>& ids) {
  lost_attachments_.clear();
  if (!proxy_.is_running() || (connected_at_ && loop_.now() < *connected_at_ + kAttachmentGracePeriod))
    return;
  for (const auto& [name, endpoint] : proxy_.live()->record.networks)
    if (!endpoint.attachment.empty() && !ids.contains(endpoint.attachment))
      lost_attachments_.insert(endpoint.attachment);
}

std::set<std::string> ProxyNetworks::connected() const {
  std::set<std::string> ids;
  if (proxy_.is_running())
    for (const auto& [name, endpoint] : proxy_.live()->record.networks) ids.insert(endpoint.network_id);
  return ids;
}

std::string ProxyNetworks::error(const std::string& network_id) const {
  const auto failure = failures_.find(network_id);
  return failure == failures_.end() ? "" : failure->second.error;
}

// Returns the name of a network that the proxy is on and no longer needs, if there is one.
std::optional<std::string> ProxyNetworks::next_to_disconnect() const {
  for (const auto& [name, endpoint] : proxy_.live()->record.networks)
    if (lost_attachments_.contains(endpoint.attachment) ||
        (name != kProxyBridge && !desired_.contains(endpoint.network_id) &&
         !kept_.contains(endpoint.network_id)))
      return name;
  return std::nullopt;
}

// Returns the ID of the next desired network to join, if one is due. First attempts precede retries, so that
// a failing network starves no other.
std::optional<std::string> ProxyNetworks::next_to_connect() const {
  const std::set<std::string> current = connected();
  std::optional<std::string> retry;
  for (const auto& [id, name] : desired_) {
    if (current.contains(id)) continue;
    const auto failure = failures_.find(id);
    if (failure == failures_.end()) return id;
    if (failure->second.retry_at <= loop_.now()) retry = id;
  }
  return retry;
}

// Disconnects and connects one network at a time until nothing is due. Disconnecting comes first, because a
// new network may have the name of a removed one.
Task<void> ProxyNetworks::run() {
  while (!stop_.is_cancelled() && proxy_.is_running()) {
    if (const auto name = next_to_disconnect()) {
      const auto left = co_await containers_.networking().disconnect(proxy_.live(), *name, /*force=*/true);
      if (left) continue;
      log::debug("failed to disconnect the ingress proxy", {{"error", left.error().message}});
      co_return;  // The next call of reconcile() retries.
    }

    const auto id = next_to_connect();
    if (!id) co_return;
    const std::string name = desired_.at(*id);
    connected_at_ = loop_.now();
    const auto joined = co_await connect(*id, name);
    connected_at_ = loop_.now();
    // A failure because the proxy has exited says nothing about the network.
    if (joined || !proxy_.is_running()) {
      failures_.erase(*id);
    } else {
      const bool is_refused = joined.error().code == Code::kForbidden;
      failures_[*id] = {"failed to connect the proxy to network " + name + ": " + joined.error().message,
                        loop_.now() + (is_refused ? kProxyRefusedRetryDelay : kProxyConnectRetryDelay)};
    }
    on_changed_();
  }
}

// Connects the proxy to the network with this ID. The engine connects by name, and a worker may have a local
// network with the name of a swarm network.
Task<Result<>> ProxyNetworks::connect(std::string id, std::string name) {
  const Network* local = networks_.find(name).value_or(nullptr);
  if (local && local->name == name && local->id != id && local->driver != "overlay")
    co_return fail(Code::kConflict, "a local network on this node has the same name");
  if (local && local->driver == "bridge" && !bridge_options_of(*local).icc)
    co_return fail(Code::kConflict, "the network does not allow communication between containers (icc)");
  CO_TRYV(co_await containers_.networking().connect(proxy_.live(), name, {}));
  // The name may have resolved to a newer network than the one with this ID.
  if (!connected().contains(id)) co_return fail(Code::kConflict, "the network has been replaced");
  co_return Result<>{};
}

}  // namespace panal
