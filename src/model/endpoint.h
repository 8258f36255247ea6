// A container's network endpoints and published ports. Field names follow EndpointSettings in the Docker
// Engine API v1.51.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/record.h"

namespace panal {

struct EndpointIpam {
  std::string ipv4_address, ipv6_address;
  std::vector<std::string> link_local_ips;
};

// The requested and the actual settings of a container on one network.
struct Endpoint {
  PANAL_RECORD(Endpoint);
  EndpointIpam ipam;
  std::vector<std::string> aliases;
  std::string network_id, endpoint_id, gateway, ip_address, mac_address;
  int ip_prefix_len = 0;
  std::string gateway6, ip6_address;
  // The endpoint with the highest `gateway_priority` is preferred for the default route. The priority also
  // affects the order in which the embedded resolver searches networks.
  int ip6_prefix_len = 0, gateway_priority = 0;
  int index = -1;  // the interface is eth<index>; -1: not connected
  // The user's MAC address. It is kept for later runs, because a disconnect clears `mac_address`.
  std::string requested_mac;
  // The addresses of the previous run. The container gets them again if they are still free.
  std::string previous_address, previous_address6;
  std::string attachment;  // On a swarm network: the ID of the attachment task that reserves the address.
  std::vector<std::string> dns_names, links;  // a link is "container:alias"
  std::map<std::string, std::string> driver_opts;
};

struct PublishedPort {
  std::string host_ip;
  uint16_t host_port = 0, port = 0;
  // Unused. The range of a requested host port is in PortRequest.
  uint16_t last_host_port = 0;
  std::string protocol;  // tcp, udp, sctp
  std::string container_ip;
  bool routed = false;  // reached directly at container_ip; no host port is used
};

}  // namespace panal
