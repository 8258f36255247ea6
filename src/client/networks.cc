#include "client/networks.h"

namespace panal::client {

NetworkApi Client::networks() const { return NetworkApi(*this); }

Result<std::vector<NetworkSummary>> NetworkApi::list(const Filters& filters) const {
  return decode_list_response<NetworkSummary>(client_.get(Query("/networks").add_filters(filters).target()));
}

Result<NetworkSummary> NetworkApi::inspect(const std::string& name,
                                           const NetworkInspectOptions& options) const {
  return decode_response<NetworkSummary>(inspect_raw(name, options));
}

Result<Json> NetworkApi::inspect_raw(const std::string& name, const NetworkInspectOptions& options) const {
  Query query(object_path("networks", name));
  if (options.verbose) query.add("verbose", "true");
  if (options.swarm_scope_only) query.add("scope", "swarm");
  return client_.get(query.target());
}

Result<WriteResult> NetworkApi::create(const JsonObject& request) const {
  return decode_response<WriteResult>(client_.post("/networks/create", request));
}

Result<> NetworkApi::remove(const std::string& name) const {
  return client_.remove(object_path("networks", name));
}

Result<> NetworkApi::connect(const std::string& name, const std::string& container,
                             const JsonObject& endpoint) const {
  const JsonObject request{{"Container", container}, {"EndpointConfig", endpoint}};
  TRYV(client_.post(object_path("networks", name, "connect"), request));
  return {};
}

Result<> NetworkApi::disconnect(const std::string& name, const std::string& container, bool force) const {
  const JsonObject request{{"Container", container}, {"Force", force}};
  TRYV(client_.post(object_path("networks", name, "disconnect"), request));
  return {};
}

Result<PruneReport> NetworkApi::prune(const Filters& filters) const {
  TRY(const Json response, client_.post(Query("/networks/prune").add_filters(filters).target()));
  return PruneReport::decode(response, "NetworksDeleted");
}

}  // namespace panal::client
