// The sockets and kernel state with which a node probes its data paths to other nodes, on either transport.
// network/probe_packet.h has the format of the probes. sys/network implements it.
#pragma once
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

struct ProbePlan {
  std::string data_address;   // The source of this node's VXLAN packets; empty outside a swarm.
  uint16_t port = 0;          // The VXLAN port.
  bool uses_mesh = false;     // Responses arrive on the routing mesh's device.
  std::string spare_address;  // This node's address on the spare device; empty if no node needs that device.
  bool has_peers() const { return uses_mesh || !spare_address.empty(); }
  bool operator==(const ProbePlan&) const = default;
};

// The interface that has the node's data address.
struct DataDevice {
  std::string name;  // Empty if no interface has it.
  int mtu = 1500;
  bool is_vpn = false;  // A WireGuard or TUN device that belongs to the user.
};

class PathProber {
 public:
  struct Frame {
    std::string bytes;
    Duration age{};  // The time since the kernel received it.
  };

  virtual ~PathProber() = default;
  // Sets up what the plan needs and removes the rest. On a VPN device, it also drops the VXLAN packets that
  // arrive elsewhere. Call it before each round: it returns at once unless the plan or the kernel has
  // changed.
  virtual Task<Result<>> configure(ProbePlan plan) = 0;
  // Returns the device that configure() has found, even if that failed later, with its current MTU.
  virtual DataDevice device() = 0;
  // Sends a datagram to the VXLAN port of a node. It is never fragmented, and an error counts as its loss.
  virtual void send(const std::string& address, std::string_view payload) = 0;
  // Returns the ARP frames that have arrived since the last call. Does not wait.
  virtual std::vector<Frame> receive() = 0;
  // Returns the addresses of the nodes that received overlay or mesh traffic from this node in the last
  // minute. The agent probes these nodes frequently and keeps their WireGuard paths active.
  virtual Task<Result<std::set<std::string>>> recent_destinations() = 0;
  // Stops responding to probes, so that other nodes send no new connections here. Existing connections
  // continue. A node that leaves the swarm calls it before it kills its tasks.
  virtual Task<Result<>> stop_answering() = 0;
};

}  // namespace panal
