// Renders the metrics of cluster volumes, the paths between nodes, the HTTP ingress and the list of problems.
// docs/reference/metrics.md describes each one. Names and labels are frozen once released.
#pragma once
#include "api/metrics/exposition.h"
#include "model/backups.h"
#include "model/certificates.h"
#include "model/doctor_report.h"
#include "model/swarm_paths.h"
#include "model/workload_verdict.h"
#include "swarm/volumes/summary.h"

namespace panal {

struct RouteMetrics;

void write_path_metrics(Exposition& out, const SwarmPaths& paths);
// Writes nothing unless backups are set up.
void write_backup_metrics(Exposition& out, const BackupStatus& status);
void write_problem_metrics(Exposition& out, const DoctorReport& report);
void write_workload_metrics(Exposition& out, const WorkloadCounts& counts);

// These functions write nothing if their list is empty.
void write_volume_metrics(Exposition& out, const std::vector<VolumeSummary>& volumes);
void write_route_metrics(Exposition& out, const std::vector<RouteMetrics>& routes);
// `hosts` is keyed by host name.
void write_certificate_metrics(Exposition& out, const std::map<std::string, const HostCertificate*>& hosts);

}  // namespace panal
