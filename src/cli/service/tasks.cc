#include "cli/service/tasks.h"

#include <algorithm>

#include "cli/container/list.h"
#include "cli/format/values.h"
#include "cli/service/commands.h"

namespace panal::cli {

std::string SwarmNames::service(const std::string& id) {
  const auto [known, is_new] = services_.try_emplace(id, id);
  if (is_new && !id.empty())
    if (const auto service = engine_.get("/services/" + id))
      known->second = text_at(*service, {"Spec", "Name"});
  return known->second;
}

std::string SwarmNames::node(const std::string& id) {
  const auto [known, is_new] = nodes_.try_emplace(id, id);
  if (is_new && !id.empty())
    if (const auto node = engine_.get("/nodes/" + id)) {
      const std::string name = text_at(*node, {"Spec", "Name"}),
                        host = text_at(*node, {"Description", "Hostname"});
      known->second = !name.empty() ? name : host;
    }
  return known->second;
}

std::string SwarmNames::task(const Json& task, bool resolve) {
  const std::string id = text_at(task, {"ServiceID"}), slot = text_at(task, {"Slot"});
  const std::string place = slot.empty() || slot == "0" ? text_at(task, {"NodeID"}) : slot;
  return (resolve ? service(id) : id) + (place.empty() ? "" : "." + place);
}

static std::string task_ports(const Json& task) {
  std::vector<std::string> out;
  for (const auto& port : array_at(task, {"Status", "PortStatus", "Ports"}))
    out.push_back("*:" + text_at(port, {"PublishedPort"}) + "->" + text_at(port, {"TargetPort"}) + "/" +
                  text_at(port, {"Protocol"}));
  return join(out, ",");
}

static ListForm task_form() {
  return {.setting = "tasksFormat",
          .type = "*task.taskContext",
          .columns = {{"ID", "ID"},
                      {"NAME", "Name"},
                      {"IMAGE", "Image"},
                      {"NODE", "Node"},
                      {"DESIRED STATE", "DesiredState"},
                      {"CURRENT STATE", "CurrentState"},
                      {"ERROR", "Error"},
                      {"PORTS", "Ports"}},
          .raw =
              "id: {{.ID}}\nname: {{.Name}}\nimage: {{.Image}}\nnode: {{.Node}}\ndesired_state: "
              "{{.DesiredState}}\ncurrent_state: {{.CurrentState}}\n"
              "error: {{.Error}}\nports: {{.Ports}}\n"};
}

Result<int> print_tasks(Session& s, std::vector<Json> tasks, TaskIds quiet) {
  const bool whole = s.args.on("no-trunc"), resolve = !s.args.on("no-resolve");
  SwarmNames names(s.engine);
  std::vector<std::pair<std::string, Json>> named;
  for (auto& task : tasks) named.emplace_back(names.task(task, resolve), std::move(task));
  std::ranges::stable_sort(named, [](const auto& a, const auto& b) {
    if (a.first != b.first) return natural_less(a.first, b.first);
    return text_at(a.second, {"CreatedAt"}) > text_at(b.second, {"CreatedAt"});
  });
  const ListForm form = task_form();
  const std::string format = list_format(s, form);
  const bool is_table = format.empty() || format.starts_with("table");
  std::vector<JsonObject> rows;
  std::string last;
  for (const auto& [name, task] : named) {
    const std::string id = text_at(task, {"ID"}), node = text_at(task, {"NodeID"}),
                      image = text_at(task, {"Spec", "ContainerSpec", "Image"});
    std::string error = text_at(task, {"Status", "Err"});
    if (!error.empty()) error = "\"" + (whole ? error : cut_text(error, 30)) + "\"";
    const bool is_older = name == last && is_table;
    rows.push_back({{"CurrentState", capital(text_at(task, {"Status", "State"})) + " " +
                                         lower(since(text_at(task, {"Status", "Timestamp"}))) + " ago"},
                    {"DesiredState", capital(text_at(task, {"DesiredState"}))},
                    {"Error", error},
                    {"ID", whole || (s.args.on("quiet") && quiet == TaskIds::kWhole) ? id : short_id(id)},
                    {"Image", whole ? image : image.substr(0, image.find('@'))},
                    {"Name", (is_older ? " \\_ " : "") + name},
                    {"Node", resolve ? names.node(node) : node},
                    {"Ports", task_ports(task)}});
    last = name;
  }
  return print_list(s, form, rows);
}

Result<int> list_service_tasks(Session& s) {
  std::vector<std::string> errors;
  std::vector<Json> tasks;
  for (const auto& name : s.args.words) {
    const auto service = s.engine.get(service_path(name));
    if (!service) {
      errors.push_back(service.error().code == Code::kNotFound ? "no such service: " + name
                                                               : service.error().message);
      continue;
    }
    Args args = s.args;
    args.add({"filter", 0, Kind::kFilter, ""}, "service=" + text_at(*service, {"ID"}));
    TRY(const Json some, s.engine.get("/tasks?filters=" + filters_of(args)));
    tasks.insert(tasks.end(), array_at(some, {}).begin(), array_at(some, {}).end());
  }
  if (errors.size() < s.args.words.size()) TRYV(print_tasks(s, std::move(tasks), TaskIds::kWhole));
  std::fflush(stdout);
  for (const auto& error : errors) complain(error);
  return errors.empty() ? 0 : 1;
}

}  // namespace panal::cli
