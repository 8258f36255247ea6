// The calls on networks. A `name` is a network's name, its ID or a prefix of its ID.
#pragma once
#include "client/client.h"
#include "client/engine_types.h"

namespace panal::client {

struct NetworkInspectOptions {
  bool verbose = false;  // includes the services and tasks on an overlay network
  bool swarm_scope_only = false;
};

class NetworkApi {
 public:
  explicit NetworkApi(const Client& client) : client_(client) {}

  Result<std::vector<NetworkSummary>> list(const Filters& filters = {}) const;
  Result<NetworkSummary> inspect(const std::string& name, const NetworkInspectOptions& options = {}) const;
  Result<Json> inspect_raw(const std::string& name, const NetworkInspectOptions& options = {}) const;
  Result<WriteResult> create(const JsonObject& request) const;
  Result<> remove(const std::string& name) const;
  Result<> connect(const std::string& name, const std::string& container, const JsonObject& endpoint) const;
  Result<> disconnect(const std::string& name, const std::string& container, bool force) const;
  Result<PruneReport> prune(const Filters& filters) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
