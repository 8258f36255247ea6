// Creates and removes the swarm's networks on this node: VXLAN overlays with their peers and IPsec state, and
// node-local networks with swarm scope. A network exists here only while it is assigned or in use. The caller
// serializes all coroutines of this class.
#pragma once
#include "agent/node_tables.h"
#include "engine/containers/containers.h"
#include "engine/networks/networks.h"
#include "io/packet_filters.h"

namespace panal {

class OverlayNetworks {
 public:
  OverlayNetworks(Containers& containers, Networks& networks, PacketFilters& filters,
                  const NodeTables& tables)
      : containers_(containers), networks_(networks), filters_(filters), tables_(tables) {}

  // Creates the network on this node unless it exists, and updates its encryption and isolation. It does
  // nothing for the ingress network, which belongs to IngressMesh.
  Task<Result<>> ensure(ClusterNetwork network);
  // Creates an overlay if necessary, and updates its peers.
  Task<Result<>> apply(NetworkTable table);
  // Removes the networks that are neither in `assigned` nor in use, including those of an earlier daemon.
  Task<void> remove_idle(const Assignments& assigned);
  // Removes the overlays that this daemon has set up, even those in use, and the idle node-local networks.
  Task<void> remove_all();

  // Keeps a network for a standalone container that is not connected to it yet.
  void pin(const std::string& attachment_id, const std::string& network_id) {
    pins_[attachment_id] = network_id;
  }
  void unpin(const std::string& attachment_id) { pins_.erase(attachment_id); }

  // The IDs of the overlays that are set up in the kernel.
  const std::set<std::string>& ids() const { return overlays_; }

 private:
  Task<Result<>> ensure_local_network(ClusterNetwork network);
  Task<void> remove_idle_local_networks(const Assignments& assigned);
  Task<void> remove_overlay(std::string id);
  bool is_in_use(const std::string& network_id) const;
  OverlayPlan make_plan(const ClusterNetwork& network) const;
  bool has_newer_kernel_state(const std::string& network_id) const;
  Task<Result<>> ensure_isolation(std::string network_id);
  Task<Result<>> ensure_encryption(std::string network_id);
  OverlayEncryption make_encryption(const NetworkTable& table) const;

  Containers& containers_;
  Networks& networks_;
  PacketFilters& filters_;
  const NodeTables& tables_;
  std::set<std::string> overlays_;
  // The overlays that an earlier daemon created. Saved tables do not replace their peers, which may be newer.
  std::set<std::string> preexisting_;
  std::map<std::string, OverlayEncryption> encryption_;    // The IPsec state in the kernel, by network.
  std::map<std::string, std::string> underlay_addresses_;  // The local address of each overlay's device.
  std::map<std::string, std::string> pins_;                // The network by attachment.
};

}  // namespace panal
