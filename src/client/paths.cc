#include "client/paths.h"

#include "client/query.h"

namespace panal::client {

static Result<SwarmPaths> fetch_paths(const Client& client, const Query& query) {
  TRY(const Json response, client.get(query.target()));
  return from_json<SwarmPaths>(response);
}

Result<SwarmPaths> PathApi::list(const std::vector<std::string>& nodes) const {
  return fetch_paths(client_, Query("/panal/paths").add_each("node", nodes));
}

Result<SwarmPaths> PathApi::summary() const {
  return fetch_paths(client_, Query("/panal/paths").add("summary", "1"));
}

}  // namespace panal::client
