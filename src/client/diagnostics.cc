#include "client/diagnostics.h"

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

Result<DoctorReport> fetch_problems(const Client& client, Probing probing) {
  TRY(const Json response,
      client.get(probing == Probing::kNone ? "/panal/problems" : "/panal/problems?probe=1"));
  return from_json<DoctorReport>(response);
}

Result<StatusReport> fetch_status(const Client& client, ProbeAge probes) {
  TRY(const Json response, client.get(probes == ProbeAge::kNew ? "/panal/status?probe=1" : "/panal/status"));
  return from_json<StatusReport>(response);
}

}  // namespace panal::client
