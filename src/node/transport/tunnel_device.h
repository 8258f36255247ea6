// Runs this node's WireGuard device from its keys and its PeerDirectory: it opens the device, keeps
// TunnelPaths running on it, and saves the peers' endpoints so that the node finds them after a reboot. Calls
// of its coroutines must not overlap.
#pragma once
#include "agent/tunnel_paths.h"
#include "io/entropy.h"
#include "node/transport/peer_directory.h"
#include "node/transport/tunnel_keyring.h"

namespace panal {

class TunnelDevice {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Tunnel* tunnel;  // Null if this node cannot use WireGuard.
    std::shared_ptr<DurableFiles> files;
    Vault& vault;
    std::string dir;
    std::function<void()> on_started_or_stopping;  // The result of paths() has changed.
    // A path to a peer has changed. The owner updates the report from which the leader chooses the relay.
    std::function<void()> on_paths_changed;
  };
  explicit TunnelDevice(Deps deps) : deps_(std::move(deps)), keyring_(*deps_.files, deps_.vault, deps_.dir) {}

  // See TunnelKeyring::reconcile().
  Result<> reconcile_keys(WallTime certificate_issued);
  // Opens the device with the current key, or updates it. The node must have a key and an index.
  Task<Result<>> open(const PeerDirectory& directory);
  // Leaves the device as it is, so that it carries traffic while the daemon is down.
  Task<void> stop();
  // Removes the device and the keys.
  Task<Result<>> close();

  // See TunnelPaths::set_local_addresses(). The addresses are in CIDR form.
  void set_local_addresses(std::vector<std::string> addresses);
  // See TunnelPaths::add_address_hint(). The device need not be open yet.
  void add_hint(const std::string& node_id, const std::string& ip);
  // Returns true if this or an earlier daemon process may have created the device.
  bool may_exist() const { return opened_ || keyring_.has_file(); }
  TunnelKeyring& keyring() { return keyring_; }
  const TunnelKeyring& keyring() const { return keyring_; }
  // Returns null unless the paths are running.
  TunnelPaths* paths() const { return is_running_ ? paths_.get() : nullptr; }

 private:
  std::string endpoints_path() const { return deps_.dir + "/endpoints.json"; }
  Task<Result<>> start_paths(wireguard::Topology topology);
  Task<void> watch_paths();
  Task<void> save_endpoints();

  Deps deps_;
  TunnelKeyring keyring_;
  std::optional<TunnelOptions> opened_;
  std::unique_ptr<TunnelPaths> paths_;  // Created on first use.
  std::vector<std::string> local_addresses_;
  std::map<std::string, std::string> early_hints_;  // By node ID.
  TunnelPaths::Endpoints saved_endpoints_;
  bool is_running_ = false;
  bool is_saving_ = false;
  Event stopping_;
  Scope scope_;
};

}  // namespace panal
