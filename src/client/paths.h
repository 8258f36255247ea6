// The calls on the paths between a swarm's nodes. A path is the network route that carries data from one node
// to another, directly or through a relay. The calls are a Panal extension, so Docker and releases before
// 0.7.0 fail them with kNotFound.
#pragma once
#include "client/client.h"
#include "model/swarm_paths.h"

namespace panal::client {

class PathApi {
 public:
  explicit PathApi(const Client& client) : client_(client) {}

  // Lists the paths from and to `nodes`, or all paths if it is empty.
  Result<SwarmPaths> list(const std::vector<std::string>& nodes = {}) const;
  // Returns only the problems and warnings.
  Result<SwarmPaths> summary() const;

 private:
  const Client& client_;
};

}  // namespace panal::client
