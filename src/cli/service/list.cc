#include <algorithm>

#include "cli/container/list.h"
#include "cli/format/values.h"
#include "cli/options/service_ports.h"
#include "cli/service/commands.h"

namespace panal::cli {

namespace {

struct Shown {
  std::string mode, replicas;
};

Shown mode_of(const Json& service) {
  const auto has = [&](const char* mode) { return find_at(service, {"Spec", "Mode", mode}) != nullptr; };
  const int64_t desired = number_at(service, {"ServiceStatus", "DesiredTasks"}),
                completed = number_at(service, {"ServiceStatus", "CompletedTasks"});
  const std::string now =
      std::to_string(number_at(service, {"ServiceStatus", "RunningTasks"})) + "/" + std::to_string(desired);
  if (!has("ReplicatedJob") && !has("GlobalJob")) {
    const int64_t most = number_at(service, {"Spec", "TaskTemplate", "Placement", "MaxReplicas"});
    return {has("Global") ? "global" : "replicated",
            now + (most ? " (max " + std::to_string(most) + " per node)" : "")};
  }
  const int64_t total = has("ReplicatedJob")
                            ? number_at(service, {"Spec", "Mode", "ReplicatedJob", "TotalCompletions"})
                            : desired + completed;
  return {has("ReplicatedJob") ? "replicated job" : "global job",
          now + " (" + std::to_string(completed) + "/" + std::to_string(total) + " completed)"};
}

}  // namespace

Result<int> print_services(Session& s, const Json& services) {
  std::vector<JsonObject> rows;
  for (const auto& service : array_at(services, {})) {
    const auto [mode, replicas] = mode_of(service);
    const std::string image = text_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
    rows.push_back({{"ID", short_id(text_at(service, {"ID"}))},
                    {"Image", image.substr(0, image.find('@'))},
                    {"Mode", mode},
                    {"Name", text_at(service, {"Spec", "Name"})},
                    {"Ports", service_ports_text(array_at(service, {"Endpoint", "Ports"}))},
                    {"Replicas", replicas}});
  }
  sort_rows(rows);
  const ListForm form{.setting = "servicesFormat",
                      .type = "*service.serviceContext",
                      .columns = {{"ID", "ID"},
                                  {"NAME", "Name"},
                                  {"MODE", "Mode"},
                                  {"REPLICAS", "Replicas"},
                                  {"IMAGE", "Image"},
                                  {"PORTS", "Ports"}},
                      .raw =
                          "id: {{.ID}}\nname: {{.Name}}\nmode: {{.Mode}}\nreplicas: {{.Replicas}}\nimage: "
                          "{{.Image}}\nports: {{.Ports}}\n"};
  return print_list(s, form, rows);
}

Result<int> list_services(Session& s) {
  const std::string filters = filters_of(s.args);
  TRY(const Json services,
      s.engine.get("/services?status=true" + (filters.empty() ? "" : "&filters=" + filters)));
  return print_services(s, services);
}

}  // namespace panal::cli
