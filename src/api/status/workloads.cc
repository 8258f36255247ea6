#include "api/status/workloads.h"

#include "agent/http_ingress/container_routes.h"
#include "api/http_ingress/report.h"
#include "doctor/status_rows.h"

namespace panal {

static ContainersByRouteSource index_route_containers(const Containers& containers) {
  ContainersByRouteSource index;
  for (const auto& entry : containers.all())
    if (const Container& container = entry.second->record; !container.managed_by_swarm)
      index[source_name_of(container)].push_back(container.id);
  return index;
}

Task<ProblemMonitor::Reports> collect_workloads_and_sites(ApiDeps& deps, StatusReport& status) {
  WorkloadList list = co_await deps.problems->workloads();
  status.workloads = std::move(list.workloads);
  status.omitted_workloads = list.omitted;
  ProblemMonitor::Reports reports = co_await deps.problems->known_reports();
  mark_routes_with_open_ports(deps, reports.findings, reports.ingress);
  add_closed_remote_routes(reports.findings.containers, reports.ingress);
  add_site_rows(reports.ingress, index_route_containers(deps.containers), deps.loop.wall_now(), status);
  co_return reports;
}

}  // namespace panal
