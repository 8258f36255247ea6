// Owns the namespace `wire`, which holds the WireGuard device and every socket that uses it. The namespace
// has no other interface, so nothing in it can send plain text. It exists independently of the device, so
// that its sockets survive when the device is replaced.
//
// A node's tunnel address is its IP address inside the tunnel. A relay is a node that forwards packets
// between two nodes that have no direct path.
#pragma once
#include "io/async_mutex.h"
#include "io/tunnel.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/vxlan_device.h"

namespace panal {

// The addresses and routes of the WireGuard device.
struct TunnelRoutes {
  std::string address;                   // This node's tunnel address.
  std::map<std::string, int> path_mtus;  // By tunnel address.
};

class TunnelSandbox {
 public:
  TunnelSandbox(Loop& loop, std::string namespaces_dir)
      : loop_(loop), namespaces_dir_(std::move(namespaces_dir)) {}

  const std::string& path() const { return path_; }
  // Creates the namespace, or adopts that of an earlier daemon process.
  Task<Result<>> ensure();
  // The kernel also deletes the VXLAN devices that use the namespace.
  Task<Result<>> remove();
  // Receives the path when the namespace was created or adopted, and an empty string when it was removed.
  // GrpcTransport listens and dials in that namespace.
  std::function<void(const std::string&)> on_change;

  // Returns nullopt if the device or the namespace does not exist.
  Task<Result<std::optional<LinkInfo>>> find_device();
  // Sets the device up, with its addresses and routes.
  Task<Result<>> configure_device(TunnelRoutes routes);
  Task<Result<bool>> is_device_configured(TunnelRoutes routes);
  // `self` is this node's tunnel address.
  Task<Result<>> set_path_mtu(std::string self, std::string address, int mtu);
  Task<Result<>> set_forwarding(TunnelForwarding forwarding);

 private:
  Loop& loop_;
  const std::string namespaces_dir_;
  const std::string path_ = tunnel_sandbox_path(namespaces_dir_);
  AsyncMutex mutex_;       // Guards the creation and removal.
  bool is_ready_ = false;  // Whether this process has created or adopted the namespace.
};

}  // namespace panal
