// The calls that diagnose a node or a swarm. They are a Panal extension, so Docker fails them with kNotFound.
#pragma once
#include "client/client.h"
#include "model/doctor_report.h"
#include "model/status_report.h"
#include "model/swarm_paths.h"

namespace panal::client {

// A path is the network route that carries data from one node to another, directly or through a relay.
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

// With kKeepCurrent, the daemon repeats its probes in the background, and a later call has their results.
enum class Probing { kNone, kKeepCurrent };
// Lists the problems without waiting for probes.
Result<DoctorReport> fetch_problems(const Client& client, Probing probing);

// With kNew, the daemon first probes all nodes, as for `panal doctor`.
enum class ProbeAge { kRecent, kNew };
Result<StatusReport> fetch_status(const Client& client, ProbeAge probes);

}  // namespace panal::client
