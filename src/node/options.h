// What users ask for when a node begins a swarm or joins one.
#pragma once
#include "ca/config.h"
#include "model/swarm_ports.h"
#include "node/addresses.h"

namespace panal {

struct InitOptions {
  std::string listen = "0.0.0.0:2377", advertise, data_path;
  std::set<std::string> bridges;   // of this node's networks
  uint16_t data_port = kDataPort;  // of all nodes
  std::vector<std::string> default_pool;
  int subnet_size = 24;
  bool force_new_cluster = false;
  ClusterSettings spec;  // name, labels, history...
  CaConfig ca_config;
  Availability availability = Availability::kActive;
};

struct JoinOptions {
  std::string listen = "0.0.0.0:2377", advertise, data_path, token;
  std::set<std::string> bridges;  // of this node's networks
  std::vector<std::string> remotes;
  Availability availability = Availability::kActive;
};

}  // namespace panal
