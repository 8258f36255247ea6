// The daemon's settings for its networks, and the locations of their namespace files.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "network/resolv_conf.h"
#include "network/subnet.h"

namespace panal {

struct NetworkDefaults {
  std::vector<SubnetPool> pools = default_subnet_pools();
  bool bridge = true;               // Whether the default bridge exists.
  std::string bip, fixed_cidr;      // Of the default bridge; empty to choose automatically.
  std::string host_ip = "0.0.0.0";  // The default address for published ports.
  int mtu = 1500;
  bool icc = true, masquerade = true;
  bool allow_direct_routing = false;  // Whether every bridge network trusts all host interfaces.
  bool ipv6 = false;                  // Whether the default bridge has an IPv6 subnet.
  std::string fixed_cidr6;
  std::vector<std::string> host_gateways;  // If empty, the default bridge's gateways.
  // Defaults for new networks, by driver.
  std::map<std::string, std::map<std::string, std::string>> driver_options;
  DnsOptions resolv;
};

struct NetworksOptions {
  std::string namespaces;  // The directory of the namespace files.
  std::function<HostResolver()> host_resolver;
  NetworkDefaults defaults;
  std::string bridge_name = "panal0";
};

struct NamespacePaths {
  std::string dir;

  std::string container(const std::string& container_id) const {
    return dir + "/" + container_id.substr(0, 24);
  }
  // The sandbox that holds an overlay network's bridge and VXLAN device.
  std::string overlay(const std::string& network_id) const { return dir + "/ov-" + network_id.substr(0, 12); }
};

}  // namespace panal
