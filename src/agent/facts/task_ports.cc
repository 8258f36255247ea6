#include "agent/facts/task_ports.h"

#include <algorithm>

#include "swarm/http_ingress/routes.h"
#include "swarm/mesh_service.h"

namespace panal {

static std::set<uint16_t> mesh_target_ports(const Assignments& assignments, const std::string& service_id) {
  const std::vector<Service>& services = assignments.mesh_services;
  const auto id_of_row = [](const Service& row) -> const std::string& { return row.meta.id; };
  const auto service = std::ranges::lower_bound(services, service_id, {}, id_of_row);
  std::set<uint16_t> ports;
  if (service == services.end() || service->meta.id != service_id) return ports;
  for (const PortConfig& port : mesh_service_ports(*service))
    if (port.mode == PublishMode::kIngress && port.protocol == "tcp")
      ports.insert(static_cast<uint16_t>(port.target));
  return ports;
}

// A node that runs no proxy receives neither the routes nor the settings, but other nodes route to its tasks.
static bool may_have_unknown_routes(const Assignments& assignments, const ClusterTask& task) {
  if (assignments.http) return false;
  return task.spec.joins_http_network ||
         !routing_labels(task.service_labels, IngressSettings{.traefik_labels = true}).empty();
}

std::map<std::string, std::set<uint16_t>> collect_task_ports(const Assignments& assignments) {
  std::map<std::string, std::set<uint16_t>> tasks;
  for (const ClusterTask& task : assignments.tasks) {
    std::set<uint16_t> ports = mesh_target_ports(assignments, task.service_id);
    if (!ports.empty() || may_have_unknown_routes(assignments, task)) tasks[task.meta.id] = std::move(ports);
  }
  return tasks;
}

}  // namespace panal
