// Configures this node's part of the routing mesh, which forwards connections to a published port to a
// serving task on any node. The caller serializes all coroutines of this class.
//
// The mesh runs on the ingress network, in which the leader gives each node an address and an index.
#pragma once
#include "agent/node_tables.h"
#include "engine/networks/networks.h"
#include "io/packet_filters.h"

namespace panal {

class IngressMesh {
 public:
  IngressMesh(Networks& networks, PacketFilters& filters, const NodeTables& tables)
      : networks_(networks), filters_(filters), tables_(tables) {}

  // Creates, updates or removes the mesh. It does nothing until this node has an address in the ingress
  // network.
  Task<Result<>> apply(const Assignments& assignments);
  Task<void> remove();
  bool is_ready() const { return placement_.has_value(); }

 private:
  struct Placement {
    std::string subnet;
    std::string address;  // Of this node.
    bool operator==(const Placement&) const = default;
  };

  std::optional<Placement> find_placement(const Assignments& assignments) const;
  MeshTable make_table(const Assignments& assignments) const;
  void add_published_ports(const Assignments& assignments, MeshTable& table);
  Task<Result<>> set_local_ports(HostPortSet ports);

  Networks& networks_;
  PacketFilters& filters_;
  const NodeTables& tables_;
  HostPortSet local_ports_;             // Those that are closed to other machines.
  std::optional<Placement> placement_;  // Set while the mesh exists in the kernel.
  bool preexisted_ = false;  // An earlier daemon created it, so it may be newer than the saved tables.
};

}  // namespace panal
