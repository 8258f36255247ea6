#include "cli/service/tasks.h"

#include <algorithm>

#include "cli/container/list.h"
#include "cli/format/values.h"
#include "cli/service/commands.h"

namespace panal::cli {

std::string NameResolver::service_name(const std::string& id) {
  const auto [entry, is_new] = services_.try_emplace(id, id);
  if (is_new && !id.empty())
    if (const auto service = client_.get("/services/" + id))
      entry->second = string_at(*service, {"Spec", "Name"});
  return entry->second;
}

std::string NameResolver::node_name(const std::string& id) {
  const auto [entry, is_new] = nodes_.try_emplace(id, id);
  if (is_new && !id.empty())
    if (const auto node = client_.get("/nodes/" + id)) {
      const std::string name = string_at(*node, {"Spec", "Name"}),
                        host = string_at(*node, {"Description", "Hostname"});
      entry->second = !name.empty() ? name : host;
    }
  return entry->second;
}

std::string NameResolver::task_name(const Json& task, bool resolve) {
  const std::string id = string_at(task, {"ServiceID"}), slot = string_at(task, {"Slot"});
  const std::string suffix = slot.empty() || slot == "0" ? string_at(task, {"NodeID"}) : slot;
  return (resolve ? service_name(id) : id) + (suffix.empty() ? "" : "." + suffix);
}

static std::string format_task_ports(const Json& task) {
  std::vector<std::string> out;
  for (const auto& port : array_at(task, {"Status", "PortStatus", "Ports"}))
    out.push_back("*:" + string_at(port, {"PublishedPort"}) + "->" + string_at(port, {"TargetPort"}) + "/" +
                  string_at(port, {"Protocol"}));
  return join(out, ",");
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

Result<int> print_tasks(Session& session, std::vector<Json> tasks, TaskIdFormat quiet_format) {
  const bool no_trunc = session.args.get_bool("no-trunc"), resolve = !session.args.get_bool("no-resolve");
  NameResolver names(session.client);
  std::vector<std::pair<std::string, Json>> named;
  for (auto& task : tasks) named.emplace_back(names.task_name(task, resolve), std::move(task));
  std::ranges::stable_sort(named, [](const auto& a, const auto& b) {
    if (a.first != b.first) return natural_less(a.first, b.first);
    return string_at(a.second, {"CreatedAt"}) > string_at(b.second, {"CreatedAt"});
  });
  const ListSpec list_spec = task_list_spec();
  const std::string format = resolve_list_format(session, list_spec);
  const bool is_table = format.empty() || format.starts_with("table");
  std::vector<JsonObject> rows;
  std::string previous_name;
  for (const auto& [name, task] : named) {
    const std::string id = string_at(task, {"ID"}), node = string_at(task, {"NodeID"}),
                      image = string_at(task, {"Spec", "ContainerSpec", "Image"});
    std::string error = string_at(task, {"Status", "Err"});
    if (!error.empty()) error = "\"" + (no_trunc ? error : ellipsize(error, 30)) + "\"";
    const bool is_history = name == previous_name && is_table;
    rows.push_back(
        {{"CurrentState", capitalize(string_at(task, {"Status", "State"})) + " " +
                              lower(format_time_since(string_at(task, {"Status", "Timestamp"}))) + " ago"},
         {"DesiredState", capitalize(string_at(task, {"DesiredState"}))},
         {"Error", error},
         {"ID", no_trunc || (session.args.get_bool("quiet") && quiet_format == TaskIdFormat::kFull)
                    ? id
                    : short_id(id)},
         {"Image", no_trunc ? image : image.substr(0, image.find('@'))},
         {"Name", (is_history ? " \\_ " : "") + name},
         {"Node", resolve ? names.node_name(node) : node},
         {"Ports", format_task_ports(task)}});
    previous_name = name;
  }
  return print_list(session, list_spec, rows);
}

Result<int> list_service_tasks(Session& session) {
  std::vector<std::string> errors;
  std::vector<Json> tasks;
  for (const auto& name : session.args.positional) {
    const auto service = session.client.get(service_path(name));
    if (!service) {
      errors.push_back(service.error().code == Code::kNotFound ? "no such service: " + name
                                                               : service.error().message);
      continue;
    }
    Args args = session.args;
    args.add({"filter", 0, FlagType::kFilter, ""}, "service=" + string_at(*service, {"ID"}));
    TRY(const Json service_tasks, session.client.get("/tasks?filters=" + encode_filters(args)));
    tasks.insert(tasks.end(), array_at(service_tasks, {}).begin(), array_at(service_tasks, {}).end());
  }
  if (errors.size() < session.args.positional.size())
    TRYV(print_tasks(session, std::move(tasks), TaskIdFormat::kFull));
  std::fflush(stdout);
  for (const auto& error : errors) print_error(error);
  return errors.empty() ? 0 : 1;
}

}  // namespace panal::cli
