// Turns what a node knows into the rows of GET /panal/status. It does no I/O.
#pragma once
#include <map>
#include <set>
#include <span>

#include "base/result.h"
#include "model/alerts.h"
#include "model/backups.h"
#include "model/ingress_report.h"
#include "model/status_report.h"
#include "store/store.h"
#include "swarm/verdict/container_verdict.h"
#include "swarm/volumes/summary.h"

namespace panal {

// Adds the nodes that are not ready first, and then the managers. `leader_raft_id` is 0 without a leader.
void add_node_rows(const Store& store, uint64_t leader_raft_id, StatusReport& status);
// Only a leader marks nodes down, and only after a delay. So a node is unknown unless it has responded.
void doubt_silent_nodes(const std::set<std::string>& responding_node_ids, StatusReport& status);

// Adds the routes of other nodes' containers whose port is closed. They are not in the ingress's report,
// because the list of problems has them as the container's.
void add_closed_remote_routes(std::span<const NodeContainer> containers, IngressReport& ingress);
// The IDs of this node's containers, by the names that their routes have in RouteReport::service.
using ContainersByRouteSource = std::map<std::string, std::vector<std::string>>;
// `status` must already have its workloads.
void add_site_rows(const IngressReport& ingress, const ContainersByRouteSource& containers, WallTime now,
                   StatusReport& status);

// A protection that is not set up, or is paused, has the state kStopped.
ProtectionStatus backup_protection(const Result<BackupStatus>& backups, const DoctorReport& report,
                                   WallTime now);
ProtectionStatus alert_protection(const Result<AlertStatus>& alerts);
// `volumes` must not be empty.
ProtectionStatus volume_protection(std::span<const VolumeSummary> volumes);

}  // namespace panal
