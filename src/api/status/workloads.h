// Gathers the rows that the status and the list of projects share.
#pragma once
#include "model/status_report.h"
#include "monitor/problem_monitor.h"

namespace panal {

// Fills in the workloads and the sites, and returns the reports from which the sites come.
Task<ProblemMonitor::Reports> collect_workloads_and_sites(ApiDeps& deps, StatusReport& status);

}  // namespace panal
