// The record that a node stores for each of its networks. A network of the swarm contains one, too.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/record.h"
#include "base/time.h"

namespace panal {

struct IpamPool {
  std::string subnet, gateway, ip_range;
  std::map<std::string, std::string> auxiliary;  // reserved addresses, by name
};

struct Network {
  PANAL_RECORD(Network);
  std::string id, name, driver = "bridge", scope = "local";
  WallTime created;
  bool internal = false, attachable = false, ingress = false, enable_ipv4 = true, enable_ipv6 = false;
  std::vector<IpamPool> pools;
  std::vector<IpamPool> unused_pools;  // those of a disabled IP version, as they were requested
  std::map<std::string, std::string> options, labels, ipam_options;
  std::string bridge;                // the bridge, or the parent interface of a macvlan or ipvlan network
  bool interface_preexists = false;  // The interface existed before the network, and is not removed with it.
  uint32_t vni = 0;                  // the VXLAN ID of an overlay network
  bool config_only = false;          // only holds settings for other networks
  std::string config_from;           // the name of the config-only network that it uses
};

}  // namespace panal
