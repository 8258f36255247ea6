// Creates the VXLAN devices of sandboxes. The local address selects a device's underlay, which is the
// namespace of its socket. With a tunnel address it is the tunnel's sandbox, whose only route leads into
// WireGuard, so the device cannot send plain text even while the tunnel is down.
//
// A sandbox is a network namespace that belongs to the daemon instead of a container.
// The functions have no state. They block, and must be called in the host's namespace.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

namespace panal {

enum class Underlay { kHost, kTunnel };
Underlay underlay_of(const std::string& node_address);

inline std::string tunnel_sandbox_path(const std::string& namespaces_dir) { return namespaces_dir + "/wire"; }
// Returns the path of the underlay's namespace, which is empty for the host's.
std::string underlay_namespace(const std::string& namespaces_dir, const std::string& local_address);

struct VxlanDevice {
  std::string sandbox;  // A path in the directory of namespaces.
  std::string name;
  uint32_t vni = 0;
  uint16_t port = 0;
  std::string local_address;
  bool answers_arp = false;  // From its neighbor table.
  std::string mac = {};      // Empty for a random one.
};

// Returns whether the device exists with this local address and port. If `local_address` is empty, any device
// of that name counts as current.
Result<bool> is_vxlan_current(const VxlanDevice& device);
// Returns true if the device was current. Otherwise it creates or replaces it, because the kernel cannot
// change the socket of a device. A new device is down and has no FDB entries.
Result<bool> ensure_vxlan(const VxlanDevice& device);
// Removes the devices on an underlay from the sandboxes of all overlays, the mesh and the path prober,
// including those that only an earlier daemon process knew.
Result<> remove_vxlan_devices(const std::string& namespaces_dir, Underlay underlay);

}  // namespace panal
