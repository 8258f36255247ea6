// Implements `service ls`.
#include <algorithm>

#include <fmt/core.h>

#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/options/service_ports.h"
#include "cli/service/commands.h"

namespace panal::cli {

namespace {

std::string_view format_mode(const client::ServiceInfo& service) {
  if (service.is_global()) return service.is_job() ? "global job" : "global";
  return service.is_job() ? "replicated job" : "replicated";
}

std::string format_replicas(const client::ServiceInfo& service) {
  std::string counts = fmt::format("{}/{}", service.running_tasks, service.desired_tasks);
  if (service.is_job()) {
    // A global job has no fixed total, so the total is the sum of its remaining and completed tasks.
    const int64_t total =
        service.is_global() ? service.desired_tasks + service.completed_tasks : service.slot_count();
    return fmt::format("{} ({}/{} completed)", counts, service.completed_tasks, total);
  }
  const uint64_t max_per_node = service.typed_spec.task.placement.max_replicas;
  if (max_per_node == 0) return counts;
  return fmt::format("{} (max {} per node)", counts, max_per_node);
}

}  // namespace

Result<int> print_services(Session& session, const std::vector<client::ServiceInfo>& services) {
  std::vector<JsonObject> rows;
  rows.reserve(services.size());
  for (const client::ServiceInfo& service : services)
    rows.push_back({{"ID", short_id(service.id)},
                    {"Image", service.image().substr(0, service.image().find('@'))},
                    {"Mode", format_mode(service)},
                    {"Name", service.name},
                    {"Ports", format_service_ports(service.ports)},
                    {"Replicas", format_replicas(service)}});
  sort_rows(rows);
  const ListSpec list_spec{
      .config_key = "servicesFormat",
      .go_type = "*service.serviceContext",
      .columns = {{"ID", "ID"},
                  {"NAME", "Name"},
                  {"MODE", "Mode"},
                  {"REPLICAS", "Replicas"},
                  {"IMAGE", "Image"},
                  {"PORTS", "Ports"}},
      .raw_template =
          "id: {{.ID}}\nname: {{.Name}}\nmode: {{.Mode}}\nreplicas: {{.Replicas}}\nimage: "
          "{{.Image}}\nports: {{.Ports}}\n"};
  return print_list(session, list_spec, rows);
}

Result<int> list_services(Session& session) {
  TRY(const auto services, session.client.services().list_with_status(parse_filter_flags(session.args)));
  return print_services(session, services);
}

}  // namespace panal::cli
