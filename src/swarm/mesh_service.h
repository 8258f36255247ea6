// The ports in a service's row of the routing mesh: `ports` has those that are published on every address,
// and `spec.ports` those on loopback.
#pragma once
#include "model/loopback_ports.h"

namespace panal {

inline void add_mesh_service_port(Service& row, const PortConfig& port) {
  (is_loopback_port(port) ? row.spec.ports : row.ports).push_back(port);
}

inline std::vector<PortConfig> mesh_service_ports(const Service& row) {
  std::vector<PortConfig> ports = row.ports;
  ports.insert(ports.end(), row.spec.ports.begin(), row.spec.ports.end());
  return ports;
}

}  // namespace panal
