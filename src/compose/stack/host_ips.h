// Reads the host addresses of a project's ports.
#pragma once
#include "base/host_port.h"
#include "compose/project.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

// Returns an empty string for a port that is published on all addresses.
inline std::string port_host_ip(const YamlNode& port) {
  const std::string address = port.text_of("host_ip");
  return is_unspecified_ip(address) ? "" : address;
}

inline bool has_host_ips(const Project& project) {
  for (const YamlEntry& service : project.section("services").entries)
    for (const YamlNode& port : field_or_empty(service.value, "ports").items)
      if (!port_host_ip(port).empty()) return true;
  return false;
}

}  // namespace panal::compose
