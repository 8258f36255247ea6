// Configures the peers of the node's WireGuard device so that every node is reachable at its tunnel address,
// directly or through a relay. It performs the I/O for wireguard::PathSelector, which makes the decisions.
// The caller opens and closes the tunnel; this class owns its peers and its forwarding.
// docs/internals/wireguard.md describes the protocol.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "io/loop.h"
#include "io/tunnel.h"
#include "network/wireguard/topology.h"

namespace panal {

namespace wireguard {
class PathSelector;
struct Destination;
}  // namespace wireguard

class TunnelPaths {
 public:
  using Endpoints = wireguard::WorkingEndpoints;

  TunnelPaths(Loop& loop, Tunnel& tunnel, uint64_t random_seed);
  ~TunnelPaths();

  // Starts on an open tunnel. Paths that an earlier daemon process left in the device stay undisturbed.
  // `saved` is an earlier result of endpoints(). After stop(), it may be called again.
  Task<Result<>> start(wireguard::Topology topology, Endpoints saved);
  // Leaves the device as it is, so that traffic continues. It must finish before this object is destroyed.
  Task<void> stop();

  // Applies a change of nodes, keys, roles, the relay or encrypted networks. An equal topology is ignored.
  // If this node's own key has changed, open the tunnel with the new key first.
  void set_topology(wireguard::Topology topology);
  // Sets the host's own addresses with their prefix length, such as "192.168.1.5/24". A change makes all
  // peers learn the new address at once. It may be called before start().
  void set_local_addresses(std::vector<std::string> addresses);
  // Adds an IP address at which a node may be found, such as the resolved join host or the source of its LAN
  // announcement. The last few are tried whenever the direct path is down.
  void add_address_hint(const std::string& node_id, const std::string& address);
  // Reports that this node sends traffic to these tunnel addresses. In a large swarm, only such peers get a
  // direct path. In any swarm, their failure is detected sooner. Repeat it every few seconds.
  void note_traffic(const std::set<std::string>& tunnel_addresses);

  // Waits until the node responds at its tunnel address. It need not be in the topology yet. Fails with
  // kTimeout and the reason, or with kCancelled when stop() is called.
  Task<Result<>> wait_for_peer(std::string node_id, Duration timeout);
  // Returns the IDs of the other managers to which this node has a working direct path. The node's feedback
  // on the choice of the relay is derived from them.
  std::set<std::string> direct_managers() const;
  // Returns true if the swarm has other managers and the paths to all of them are in the state kUnreachable.
  // LAN discovery may then help.
  bool is_isolated() const;
  // Returns the path to each node that is not in the state kIdle.
  std::vector<wireguard::PeerPath> paths() const;
  // Returns nullopt if the node is not in the topology, or is this one.
  std::optional<wireguard::PeerPath> path_to(const std::string& node_id) const;
  // Returns the last endpoints that worked. Save them, so that the node finds its peers after a reboot.
  Endpoints endpoints() const;
  // Notified when the result of one of the five functions above changes, apart from round-trip times.
  Event& changed() { return changed_; }

 private:
  Task<void> run();
  Task<void> read_device();
  Task<void> step();
  Task<Result<>> update_forwarding();
  Task<void> receive_messages();
  Task<void> probe(wireguard::Destination destination);
  void create_selector(const std::vector<TunnelPeerStatus>& device, const Endpoints& saved);
  void apply_hints();
  void request_step();

  Loop& loop_;
  Tunnel& tunnel_;
  uint64_t random_seed_;
  wireguard::Topology topology_;
  std::vector<std::string> local_addresses_;
  // Node IDs and addresses, for nodes that are not in the topology yet.
  std::set<std::pair<std::string, std::string>> pending_hints_;

  std::unique_ptr<wireguard::PathSelector> selector_;  // Null unless started.
  std::unique_ptr<DatagramSocket> socket_;
  std::optional<TunnelForwarding> forwarding_;  // What the tunnel was last set to.
  bool is_running_ = false;
  bool has_events_ = false;         // The selector has received events since its last step.
  bool needs_device_read_ = false;  // An update has failed, so the device must be read again.
  size_t waiter_count_ = 0;         // The running calls of wait_for_peer().
  Event wakeup_;
  Event changed_;
  Scope scope_;
};

}  // namespace panal
