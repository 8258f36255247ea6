// Describes Traefik and the services and containers around it.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace panal::cli {

// Traefik's place on one network.
struct TraefikEndpoint {
  std::string network = {}, network_id = {};
  bool is_on_lan = false;  // The driver is macvlan or ipvlan.
  std::vector<std::string> subnets = {}, fixed_addresses = {};
  std::set<std::string> names = {};
};

// A bridge through which the host's published ports may reach Traefik.
struct TraefikBridge {
  std::string interface = {};
  std::vector<std::string> gateways = {};
  std::vector<std::string> addresses = {};  // Traefik's, or the bridge's subnets if those are unknown
};

struct TraefikDeployment {
  std::string name = {}, image = {};
  std::string container_id = {};  // empty for a service without a container
  std::vector<std::string> command = {}, environment = {};
  std::string working_dir = {};
  std::map<std::string, std::string> labels = {};
  // By TCP port of the container: the host's "ADDRESS:PORT", whose address is empty for all of them.
  std::multimap<std::string, std::string> published = {};
  std::set<std::string> mesh_ports = {};  // the host's ports that the routing mesh has on every node
  std::string engine = {};                // as in TraefikFacts; empty for a service among several nodes
  bool has_other_nodes = false;
  bool is_on_host_network = false;
  bool spans_nodes = false;        // It is a service among several nodes, or behind a floating address.
  std::string network_owner = {};  // the container whose network stack it shares
  std::vector<TraefikEndpoint> endpoints = {};
  std::vector<TraefikBridge> bridges = {};
  std::map<std::string, std::string> extra_hosts = {};  // addresses, by lowercase name
  std::vector<std::string> dns_settings = {};           // its own name servers and search domains

  // Returns the host's "ADDRESS:PORT" if the container's port is published, but not on all addresses.
  std::optional<std::string> private_address(const std::string& port) const;
};

// A service or a standalone container.
struct TraefikWorkload {
  std::string name = {}, image = {};
  std::map<std::string, std::string> labels = {};
  bool is_service = false, has_web_port = false;
  std::string command = {};
  bool is_traefik = false;
  std::string source = {};                              // its name in RouteReport::service
  std::map<std::string, std::string> task_labels = {};  // of a service's containers
  std::vector<std::string> environment = {};
  std::set<std::string> networks = {};  // names or IDs
  std::set<std::string> aliases = {};
  std::string network_owner = {};
  bool exposes_port = false;
  std::string engine = {};  // as in TraefikFacts
};

}  // namespace panal::cli
