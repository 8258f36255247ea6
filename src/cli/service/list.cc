// Implements `service ls` and `service ps`.
#include "cli/service/list.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/command/hints.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/options/ports.h"
#include "cli/service/commands.h"
#include "model/loopback_ports.h"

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

std::string NameResolver::service_name(const std::string& id) {
  const auto [entry, is_new] = services_.try_emplace(id, id);
  if (is_new && !id.empty())
    if (const auto service = client_.services().inspect(id)) entry->second = service->name;
  return entry->second;
}

std::string NameResolver::node_name(const std::string& id) {
  const auto [entry, is_new] = nodes_.try_emplace(id, id);
  if (is_new && !id.empty())
    if (const auto node = client_.nodes().inspect(id))
      entry->second = node->name.empty() ? node->hostname : node->name;
  return entry->second;
}

std::string NameResolver::task_name(const client::TaskInfo& task, bool resolve) {
  // The tasks of a global service all have slot 0.
  const std::string suffix = task.slot == 0 ? task.node_id : std::to_string(task.slot);
  return (resolve ? service_name(task.service_id) : task.service_id) + (suffix.empty() ? "" : "." + suffix);
}

static std::string format_task_ports(const client::TaskInfo& task) {
  std::vector<std::string> out;
  out.reserve(task.host_ports.size());
  for (const client::PublishedPort& port : task.host_ports)
    for (const std::string& address : host_ip_prefixes(port.name, "*:"))
      out.push_back(address + std::to_string(port.published) + "->" + std::to_string(port.target) + "/" +
                    port.protocol);
  return join(out, ",");
}

static std::string format_current_state(const client::TaskInfo& task) {
  return capitalize(client::task_state_name(task.state)) + " " +
         lower(format_time_since(task.state_changed)) + " ago";
}

static std::string format_task_error(const client::TaskInfo& task, bool no_trunc) {
  if (task.error.empty()) return "";
  return "\"" + (no_trunc ? task.error : ellipsize(task.error, 30)) + "\"";
}

static ListSpec task_list_spec() {
  return {.config_key = "tasksFormat",
          .go_type = "*task.taskContext",
          .columns = {{"ID", "ID"},
                      {"NAME", "Name"},
                      {"IMAGE", "Image"},
                      {"NODE", "Node"},
                      {"DESIRED STATE", "DesiredState"},
                      {"CURRENT STATE", "CurrentState"},
                      {"ERROR", "Error"},
                      {"PORTS", "Ports"}},
          .raw_template =
              "id: {{.ID}}\nname: {{.Name}}\nimage: {{.Image}}\nnode: {{.Node}}\ndesired_state: "
              "{{.DesiredState}}\ncurrent_state: {{.CurrentState}}\n"
              "error: {{.Error}}\nports: {{.Ports}}\n"};
}

// Tasks with the same name share a slot. The newest comes first, and a table indents the older ones below it.
Result<int> print_tasks(Session& session, std::vector<client::TaskInfo> tasks, TaskIdFormat quiet_format) {
  const bool no_trunc = session.args.get_bool("no-trunc");
  const bool resolve = !session.args.get_bool("no-resolve");
  const bool full_ids = no_trunc || (session.args.get_bool("quiet") && quiet_format == TaskIdFormat::kFull);

  NameResolver names(session.client);
  std::vector<std::pair<std::string, client::TaskInfo>> named;
  for (auto& task : tasks) {
    std::string name = names.task_name(task, resolve);
    named.emplace_back(std::move(name), std::move(task));
  }
  std::ranges::stable_sort(named, [](const auto& a, const auto& b) {
    return a.first != b.first ? natural_less(a.first, b.first) : a.second.created > b.second.created;
  });

  const ListSpec list_spec = task_list_spec();
  const std::string format = resolve_list_format(session, list_spec);
  const bool is_table = format.empty() || format.starts_with("table");
  std::vector<JsonObject> rows;
  std::string previous_name;
  for (const auto& [name, task] : named) {
    const bool is_history = is_table && name == previous_name;
    rows.push_back({{"CurrentState", format_current_state(task)},
                    {"DesiredState", capitalize(client::task_state_name(task.desired_state))},
                    {"Error", format_task_error(task, no_trunc)},
                    {"ID", full_ids ? task.id : short_id(task.id)},
                    {"Image", no_trunc ? task.image : task.image.substr(0, task.image.find('@'))},
                    {"Name", (is_history ? " \\_ " : "") + name},
                    {"Node", resolve ? names.node_name(task.node_id) : task.node_id},
                    {"Ports", format_task_ports(task)}});
    previous_name = name;
  }
  return print_list(session, list_spec, rows);
}

Result<int> list_service_tasks(Session& session) {
  std::vector<std::string> errors;
  std::vector<client::TaskInfo> tasks;
  for (const auto& name : session.args.positional) {
    const auto service = session.client.services().inspect(name);
    if (!service) {
      const bool is_missing = service.error().code == Code::kNotFound;
      errors.push_back(is_missing ? "no such service: " + name + missing_service_hint(session.client, name)
                                  : service.error().message);
      continue;
    }
    TRY(const auto service_tasks,
        session.client.tasks().list(parse_filter_flags(session.args).add("service", service->id)));
    tasks.insert(tasks.end(), service_tasks.begin(), service_tasks.end());
  }
  // The table is printed only if at least one service was found.
  if (errors.size() < session.args.positional.size())
    TRYV(print_tasks(session, std::move(tasks), TaskIdFormat::kFull));
  return print_errors(errors);
}

}  // namespace panal::cli
