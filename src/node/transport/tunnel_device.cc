#include "node/transport/tunnel_device.h"

#include "base/json.h"
#include "base/log.h"
#include "network/tunnel_address.h"

namespace panal {

static constexpr size_t kMaxEndpointsFileBytes = 16 << 20;
static constexpr Duration kSaveEndpointsDelay = 1s;

// Releases before 0.9.0 saved a single endpoint for each node instead of a list. Without the file's content,
// the node tries the advertised addresses.
static TunnelPaths::Endpoints decode_endpoints(const std::string& text) {
  if (auto lists = decode_json<TunnelPaths::Endpoints>(text)) return std::move(*lists);
  TunnelPaths::Endpoints endpoints;
  if (const auto single = decode_json<std::map<std::string, std::string>>(text))
    for (const auto& [node_id, endpoint] : *single) endpoints[node_id] = {endpoint};
  return endpoints;
}

Result<> TunnelDevice::reconcile_keys(WallTime certificate_issued) {
  if (!deps_.tunnel) return fail(Code::kUnsupported, "this node does not support WireGuard");
  return keyring_.reconcile(*deps_.tunnel, certificate_issued);
}

Task<Result<>> TunnelDevice::open(const PeerDirectory& directory) {
  const TunnelKeys keys = keyring_.current();
  const TunnelOptions options{.private_key = keys.private_key,
                              .address = tunnel_address(directory.own_index())};
  if (opened_ != options) {
    CO_TRYV(co_await deps_.tunnel->open(options));
    opened_ = options;
  }
  // The swarm may have abandoned the tunnel meanwhile. The caller then closes it.
  if (directory.own_index() == 0) co_return Result<>{};

  if (!is_running_) co_return co_await start_paths(directory.topology(keys.public_key));
  paths_->set_topology(directory.topology(keys.public_key));
  co_return Result<>{};
}

// Starts TunnelPaths, which finds the peers, with the saved endpoints and the hints that arrived earlier.
Task<Result<>> TunnelDevice::start_paths(wireguard::Topology topology) {
  const std::string text = deps_.files->read(endpoints_path(), kMaxEndpointsFileBytes).value_or("{}");
  saved_endpoints_ = decode_endpoints(text);
  if (!paths_) paths_ = std::make_unique<TunnelPaths>(deps_.loop, *deps_.tunnel, deps_.entropy.number());
  paths_->set_local_addresses(local_addresses_);
  CO_TRYV(co_await paths_->start(std::move(topology), saved_endpoints_));

  is_running_ = true;
  for (const auto& [node_id, ip] : std::exchange(early_hints_, {})) add_hint(node_id, ip);
  scope_.spawn(watch_paths());
  deps_.on_started_or_stopping();
  co_return Result<>{};
}

Task<void> TunnelDevice::stop() {
  if (!std::exchange(is_running_, false)) co_return;
  deps_.on_started_or_stopping();
  stopping_.notify(deps_.loop);
  co_await paths_->stop();  // This also wakes watch_paths().
  co_await scope_.join();
}

// The key file is removed last, because its presence makes the next daemon process look for a device.
Task<Result<>> TunnelDevice::close() {
  co_await stop();
  opened_.reset();
  if (deps_.tunnel) CO_TRYV(co_await deps_.tunnel->close());
  // The file may not exist, and one that remains only makes a later tunnel try outdated endpoints.
  (void)deps_.files->remove(endpoints_path());
  co_return keyring_.erase();
}

void TunnelDevice::set_local_addresses(std::vector<std::string> addresses) {
  local_addresses_ = std::move(addresses);
  if (paths_) paths_->set_local_addresses(local_addresses_);
}

void TunnelDevice::add_hint(const std::string& node_id, const std::string& ip) {
  if (is_running_)
    paths_->add_address_hint(node_id, ip);
  else
    early_hints_[node_id] = ip;
}

// Notifies the owner and starts a save of the endpoints after each change of the paths, until stop().
Task<void> TunnelDevice::watch_paths() {
  while (is_running_) {
    deps_.on_paths_changed();
    if (!std::exchange(is_saving_, true)) scope_.spawn(save_endpoints());
    (void)co_await paths_->changed().wait(deps_.loop);
  }
}

// Writes the peers' endpoints after a delay, and repeats that until they have stopped changing.
Task<void> TunnelDevice::save_endpoints() {
  for (;;) {
    (void)co_await stopping_.wait(deps_.loop, kSaveEndpointsDelay);
    if (!is_running_ || paths_->endpoints() == saved_endpoints_) break;
    saved_endpoints_ = paths_->endpoints();
    const auto write = [files = deps_.files, path = endpoints_path(), text = encode_json(saved_endpoints_)] {
      return replace_file(*files, path, text);
    };
    if (const auto written = co_await blocking(deps_.loop, write); !written)
      log::warn("failed to save the WireGuard endpoints", {{"error", written.error().message}});
    if (!is_running_) break;
  }
  is_saving_ = false;
}

}  // namespace panal
