// Creates and updates services, for their routes and for the preview of a deployment.
#pragma once
#include "api/cluster/swarm_writer.h"
#include "swarm/control/services.h"

namespace panal {

struct ServiceWrite {
  std::string id;
  std::vector<std::string> warnings;
};
// Changes a decoded spec before it is validated. It may be null.
using CompleteSpec = std::function<void(ServiceSpec&)>;

// Validates a value of X-Registry-Auth and returns it still encoded, or "" if it holds no credentials.
Result<std::string> normalize_registry_auth(const std::string& encoded);

Task<Result<ServiceWrite>> write_new_service(SwarmWriter& writer, std::string registry_auth, const Json& body,
                                             CompleteSpec complete = nullptr);

// Reads the query parameters and headers of an update. Unless it is a rollback, it has an empty spec.
Result<control::ServiceUpdate> parse_update_options(const HttpRequest& request);
Task<Result<ServiceWrite>> write_service_update(SwarmWriter& writer, std::string name,
                                                control::ServiceUpdate update, const Json& body,
                                                CompleteSpec complete = nullptr);

}  // namespace panal
