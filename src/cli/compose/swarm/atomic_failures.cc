#include "cli/compose/swarm/atomic_failures.h"

#include <utility>

#include "cli/compose/swarm/removal.h"

namespace panal::compose {

void AtomicFailures::poll() {
  // The leader decides on the deployment, so a failed read only makes the report shorter.
  (void)collect(!std::exchange(has_polled_, true));
}

Result<> AtomicFailures::collect(bool is_first) {
  TRY(const auto services, client_.services().list(stack_filter(stack_)));
  if (services.empty()) return {};
  // Unlike a filter by label, this one does not make the daemon scan all tasks of the swarm.
  client::Filters filters;
  for (const client::ServiceInfo& service : services) filters.add("service", service.id);
  TRY(const auto tasks, client_.tasks().list(filters));

  std::map<std::string, std::vector<client::TaskInfo>> by_service;
  for (const client::TaskInfo& task : tasks) {
    if (is_first && task.is_terminal()) earlier_failures_.insert(task.id);
    if (!earlier_failures_.contains(task.id)) by_service[task.service_id].push_back(task);
  }
  for (const client::ServiceInfo& service : services)
    reports_[service.name].record(client_, service,
                                  cli::find_failure_series(service, by_service[service.id], WallTime()));
  return {};
}

std::vector<std::string> AtomicFailures::lines() const {
  std::vector<std::string> out;
  for (const auto& [name, report] : reports_)
    for (const std::string& line : report.lines()) out.push_back(line);
  return out;
}

}  // namespace panal::compose
