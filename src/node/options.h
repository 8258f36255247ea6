// The options of `docker swarm init` and `docker swarm join`.
#pragma once
#include "ca/config.h"
#include "model/swarm_ports.h"
#include "node/address_options.h"

namespace panal {

constexpr const char* kDefaultListenAddress = "0.0.0.0:2377";

struct InitOptions {
  std::string listen = kDefaultListenAddress, advertise, data_path;
  std::set<std::string> bridges;   // The bridges of this node's networks.
  uint16_t data_port = kDataPort;  // The VXLAN port of all nodes.
  std::vector<std::string> default_pool;
  int subnet_size = 24;
  bool force_new_cluster = false;
  TransportKind transport = TransportKind::kPlain;
  ClusterSettings spec;
  CaConfig ca_config;
  Availability availability = Availability::kActive;
  std::string node_id, cluster_id;  // Those that a migration keeps. If they are empty, they are random.
};

struct JoinOptions {
  std::string listen = kDefaultListenAddress, advertise, data_path, token;
  std::set<std::string> bridges;  // The bridges of this node's networks.
  std::vector<std::string> remotes;
  Availability availability = Availability::kActive;
  std::string node_id;  // Of an imported node, whose place this one takes.
};

template <class Options>
AddressOptions address_options(const Options& options) {
  return {options.listen, options.advertise, options.data_path, options.bridges};
}

}  // namespace panal
