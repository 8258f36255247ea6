// Decides how this node reaches every other node through the WireGuard tunnel. It keeps a PeerSession for
// each node that needs one, chooses the default relay for the rest, and on a manager forwards the messages of
// other nodes. Events go in, and step() returns what to do. An event costs work only for the peers that it
// concerns. This code does no I/O.
#pragma once
#include "network/wireguard/device_table.h"
#include "network/wireguard/membership.h"
#include "network/wireguard/read_schedule.h"

namespace panal::wireguard {

struct Destination {
  NodeIndex node = kNoNode;
  Channel channel = Channel::kLink;
};

struct OutgoingMessage {
  Destination destination;
  std::string payload;
};

// The caller applies the device update first, and then sends the rest.
struct Actions {
  DeviceUpdate device;
  std::vector<std::string> keepalive_keys;  // The argument of Tunnel::send_keepalives().
  std::vector<Destination> probes;
  std::vector<OutgoingMessage> messages;
  std::vector<PeerPath> transitions;  // The paths that have become direct, relayed or unreachable.
  // A path, an endpoint or the list of direct managers may have changed, so the caller wakes its waiters.
  bool has_status_changed = false;
};

class PathSelector {
 public:
  // `device` holds the peers that an earlier daemon process has left, and `saved_endpoints` is an earlier
  // result of endpoints().
  PathSelector(const Topology& topology, const std::vector<TunnelPeerStatus>& device,
               const WorkingEndpoints& saved_endpoints, uint64_t random_seed, MonoTime now);

  // Adds, updates and removes sessions to match the topology, which must have the same `self`.
  void set_topology(const Topology& topology, MonoTime now);
  // Sets this host's addresses in CIDR form. All sessions then probe again and renew their offers.
  void set_local_addresses(const std::vector<std::string>& addresses, MonoTime now);
  // Adds an outer address at which the peer may be found. It is ignored if the peer has no session.
  void add_address_hint(NodeIndex peer, const std::string& address, MonoTime now);
  // Records that this node sends traffic to the peer, and creates its session if there is none.
  void note_traffic(NodeIndex peer, MonoTime now);
  void on_probe_response(Destination destination, MonoTime sent_at, Duration rtt);
  // Handles a PathMessage for this node, or on a manager forwards one for another node. `source` is the
  // address from which the datagram came.
  void on_datagram(Destination source, std::string_view payload, MonoTime now);
  // Takes the device's peers, which the caller reads at next_device_read() and after a failed update.
  void on_device_read(const std::vector<TunnelPeerStatus>& device, MonoTime now);

  // Runs the sessions that are due, and returns all actions that have accumulated since the last call.
  Actions step(MonoTime now);
  MonoTime next_step() const;
  MonoTime next_device_read() const;

  const Membership& membership() const { return membership_; }
  // Returns the managers to which this node has a working direct path, in the order of their indexes.
  const std::vector<NodeIndex>& direct_managers() const { return direct_managers_; }
  PeerPath path_to(const Member& member) const;
  std::vector<PeerPath> active_paths() const;
  // Returns the last endpoint of each worker, and the last few of each manager. The node saves them for the
  // next daemon process.
  WorkingEndpoints endpoints() const;

 private:
  struct Peer {
    PeerSession session;
    std::string public_key;       // The member's key, or its next key once that has completed a handshake.
    MonoTime due = kNever;        // Its key in schedule_.
    uint64_t received_bytes = 0;  // At the last routine read of the device.
    // The results of the last step, and the last transition.
    std::pair<PathState, NodeIndex> status{PathState::kIdle, kNoNode};
    std::pair<PathState, NodeIndex> announced{PathState::kIdle, kNoNode};
  };

  Peer& add_peer(const Member& member, NodeIndex carrier);
  void configure_peer(const Member& member);
  void update_member(const Member& before, const Member& member, MonoTime now);
  void accept_next_keys(const std::vector<TunnelPeerStatus>& device, MonoTime now);
  void remove_peer(NodeIndex index);
  void adopt(const std::vector<TunnelPeerStatus>& device, MonoTime now);
  void reconcile_peers(MonoTime now);
  void update_relays();
  void schedule(NodeIndex index, MonoTime due);
  void wake_silent_workers(const std::vector<TunnelPeerStatus>& device, MonoTime now);
  void wake(NodeIndex index, MonoTime start);
  void wake_paced(NodeIndex index, MonoTime now);
  void step_peer(NodeIndex index, MonoTime now);
  void forward(PathMessage message);

  Membership membership_;
  Jitter jitter_;
  std::vector<IpSubnet> local_addresses_;
  std::map<NodeIndex, Peer> peers_;
  std::set<std::pair<MonoTime, NodeIndex>> schedule_;
  std::vector<NodeIndex> direct_managers_;
  DeviceTable device_;
  ReadSchedule reads_;
  std::vector<PathMessage> forwarded_;  // Since the last read of the device.
  Actions actions_;                     // Collected for the next step().
};

}  // namespace panal::wireguard
