// Implements `service ls`.
#include <algorithm>

#include "cli/container/list.h"
#include "cli/format/values.h"
#include "cli/options/service_ports.h"
#include "cli/service/commands.h"

namespace panal::cli {

namespace {

struct ModeColumns {
  std::string mode, replicas;
};

ModeColumns format_mode(const Json& service) {
  const auto has_mode = [&](const char* mode) { return find_at(service, {"Spec", "Mode", mode}) != nullptr; };
  const int64_t desired = int_at(service, {"ServiceStatus", "DesiredTasks"}),
                completed = int_at(service, {"ServiceStatus", "CompletedTasks"});
  const std::string counts =
      std::to_string(int_at(service, {"ServiceStatus", "RunningTasks"})) + "/" + std::to_string(desired);
  if (!has_mode("ReplicatedJob") && !has_mode("GlobalJob")) {
    const int64_t max_per_node = int_at(service, {"Spec", "TaskTemplate", "Placement", "MaxReplicas"});
    return {has_mode("Global") ? "global" : "replicated",
            counts + (max_per_node ? " (max " + std::to_string(max_per_node) + " per node)" : "")};
  }
  const int64_t total = has_mode("ReplicatedJob")
                            ? int_at(service, {"Spec", "Mode", "ReplicatedJob", "TotalCompletions"})
                            : desired + completed;
  return {has_mode("ReplicatedJob") ? "replicated job" : "global job",
          counts + " (" + std::to_string(completed) + "/" + std::to_string(total) + " completed)"};
}

}  // namespace

Result<int> print_services(Session& session, const Json& services) {
  std::vector<JsonObject> rows;
  for (const auto& service : array_at(services, {})) {
    const auto [mode, replicas] = format_mode(service);
    const std::string image = string_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
    rows.push_back({{"ID", short_id(string_at(service, {"ID"}))},
                    {"Image", image.substr(0, image.find('@'))},
                    {"Mode", mode},
                    {"Name", string_at(service, {"Spec", "Name"})},
                    {"Ports", format_service_ports(array_at(service, {"Endpoint", "Ports"}))},
                    {"Replicas", replicas}});
  }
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
  const std::string filters = encode_filters(session.args);
  TRY(const Json services,
      session.client.get("/services?status=true" + (filters.empty() ? "" : "&filters=" + filters)));
  return print_services(session, services);
}

}  // namespace panal::cli
