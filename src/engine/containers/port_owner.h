// Finds the container that publishes a port on the host.
#pragma once
#include "engine/containers/records.h"
#include "engine/networks/mesh_ports.h"

namespace panal {

// The result refers to `records`.
inline MeshPorts::FindContainer port_owner_finder(const Records& records) {
  return [&records](const MeshPorts::Key& key) {
    for (const auto& [id, live] : records.all())
      for (const PublishedPort& port : live->record.ports)
        if (port.protocol == key.first && port.host_port == key.second) return live->record.name;
    return std::string();
  };
}

}  // namespace panal
