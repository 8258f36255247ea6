// Implements the commands that print information: ps, ls, images, port, volumes and version.
#include <algorithm>
#include <chrono>
#include <cstdio>

#include "base/text.h"
#include "base/time.h"
#include "base/version.h"
#include "cli/commands.h"
#include "cli/compose/operations/subprocess.h"
#include "cli/compose/selection.h"
#include "cli/format/list.h"
#include "cli/system/client_version.h"
#include "client/client.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

using Rows = std::vector<std::vector<std::string>>;

using cli::string_at;

// Formats ports as `docker ps` does, such as "0.0.0.0:8080->80/tcp".
std::string format_ports(const Json& container) {
  std::vector<std::string> out;
  const Json* ports = container.get_object().if_contains("Ports");
  if (!ports || !ports->is_array()) return "";
  for (const Json& port : ports->get_array()) {
    const JsonObject& fields = port.get_object();
    const std::string container_port =
        std::to_string(fields.at("PrivatePort").to_number<int>()) + "/" + str(fields.at("Type"));
    const Json* host_port = fields.if_contains("PublicPort");
    if (!host_port || host_port->to_number<int>() == 0) {
      out.push_back(container_port);
      continue;
    }
    std::string ip = string_at(port, {"IP"});
    if (ip.contains(':')) ip = "[" + ip + "]";
    out.push_back(ip + ":" + std::to_string(host_port->to_number<int>()) + "->" + container_port);
  }
  std::ranges::sort(out);
  return join(out, ", ");
}

JsonArray port_publishers(const Json& container) {
  JsonArray out;
  const Json* ports = container.get_object().if_contains("Ports");
  if (!ports || !ports->is_array()) return out;
  for (const Json& port : ports->get_array()) {
    const Json* host_port = port.get_object().if_contains("PublicPort");
    out.push_back(JsonObject{{"URL", string_at(port, {"IP"})},
                             {"TargetPort", port.at("PrivatePort")},
                             {"PublishedPort", host_port ? *host_port : Json(0)},
                             {"Protocol", port.at("Type")}});
  }
  return out;
}

std::string format_command(const std::string& command, bool no_trunc = false) {
  return "\"" + (command.size() > 20 && !no_trunc ? command.substr(0, 19) + "\u2026" : command) + "\"";
}

std::string format_age(const Json& container) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const Duration age = now - std::chrono::seconds(container.at("Created").to_number<int64_t>());
  return human_duration(age) + " ago";
}

JsonObject container_row(const Json& listed, const ProjectContainer& container, const ContainerStatus& state,
                         const std::string& project) {
  std::vector<std::string> labels;
  for (const auto& [name, value] : cli::object_at(listed, {"Labels"}))
    labels.push_back(std::string(name) + "=" + str(value));
  return {{"Command", format_command(string_at(listed, {"Command"}))},
          {"ExitCode", state.exit_code},
          {"Health", state.health},
          {"ID", container.id.substr(0, 12)},
          {"Image", string_at(listed, {"Image"})},
          {"Labels", join(labels, ",")},
          {"Name", container.name},
          {"Names", container.name},
          {"Ports", format_ports(listed)},
          {"Project", project},
          {"Publishers", port_publishers(listed)},
          {"RunningFor", format_age(listed)},
          {"Service", container.service},
          {"State", container.state},
          {"Status", string_at(listed, {"Status"})}};
}

const cli::ListSpec& ps_format() {
  static const cli::ListSpec kFormat{.go_type = "*formatter.ContainerContext",
                                     .columns = {{"NAME", "Name"},
                                                 {"IMAGE", "Image"},
                                                 {"COMMAND", "Command"},
                                                 {"SERVICE", "Service"},
                                                 {"CREATED", "RunningFor"},
                                                 {"STATUS", "Status"},
                                                 {"PORTS", "Ports"}},
                                     .extra_columns = {{"CONTAINER ID", "ID"}, {"STATE", "State"}}};
  return kFormat;
}

bool matches_ps_filters(const ProjectContainer& container, const Args& args) {
  if (!args.positional.empty() &&
      std::ranges::find(args.positional, container.service) == args.positional.end())
    return false;
  std::vector<std::string> states = args.get_list("status");
  for (const std::string& filter : args.get_list("filter")) {
    if (filter.starts_with("status=")) states.push_back(filter.substr(7));
  }
  if (!states.empty()) return std::ranges::find(states, container.state) != states.end();
  return args.get_bool("all") ||
         (container.state != "exited" && container.state != "created" && container.state != "dead");
}

}  // namespace

Result<int> ps_command(CommandContext& ctx) {
  TRY(const ProjectState project_state, load_project_state(ctx));
  TRYV(select_containers(ctx, project_state));
  const std::string format = ctx.args.get("format");
  const bool is_template = format != "table" && format != "json";
  std::vector<JsonObject> template_rows;
  TRY(const Json listed,
      get(ctx.api,
          "/containers/json?all=1&" + label_filter({label::kProject + "=" + project_state.project.name})));
  Rows rows = {{"NAME", "IMAGE", "COMMAND", "SERVICE", "CREATED", "STATUS", "PORTS"}};
  std::vector<std::string> services;
  for (const ProjectContainer& container : project_state.containers) {
    if (container.is_one_off || !matches_ps_filters(container, ctx.args)) continue;
    const bool is_orphan = project_state.has_files &&
                           !project_state.project.section("services").find(container.service) &&
                           !project_state.project.disabled_services.find(container.service);
    if (is_orphan && !ctx.args.get_bool("orphans")) continue;
    const auto& summaries = listed.get_array();
    const auto summary = std::ranges::find_if(
        summaries, [&](const Json& item) { return string_at(item, {"Id"}) == container.id; });
    if (summary == summaries.end()) continue;
    services.push_back(container.service);
    if (ctx.args.get_bool("quiet")) {
      std::puts(container.id.c_str());
    } else if (format == "json" || is_template) {
      TRY(const ContainerStatus state, inspect_status(ctx.api, container.id));
      template_rows.push_back(container_row(*summary, container, state, project_state.project.name));
      if (!is_template) std::puts(dump(template_rows.back()).c_str());
    } else {
      rows.push_back({container.name, string_at(*summary, {"Image"}),
                      format_command(string_at(*summary, {"Command"}), ctx.args.get_bool("no-trunc")),
                      container.service, format_age(*summary), string_at(*summary, {"Status"}),
                      format_ports(*summary)});
    }
  }
  if (ctx.args.get_bool("services")) {
    services.erase(std::ranges::unique(services).begin(), services.end());
    for (const std::string& service : services) std::puts(service.c_str());
  } else if (!ctx.args.get_bool("quiet") && is_template) {
    TRY(const std::string text, cli::format_list(ps_format(), format, template_rows));
    std::fputs(text.c_str(), stdout);
  } else if (!ctx.args.get_bool("quiet") && format == "table") {
    print_table(rows);
  }
  return 0;
}

Result<int> ls_command(CommandContext& ctx) {
  for (const std::string& filter : ctx.args.get_list("filter")) {
    if (!filter.starts_with("name="))
      return fail(Code::kInvalid, "invalid filter \"" + filter + "\": expected name=TEXT");
  }
  TRY(const Json listed, get(ctx.api, "/containers/json?all=1&" + label_filter({label::kProject})));
  struct ProjectSummary {
    std::map<std::string, int> states;
    std::string files;
  };
  std::map<std::string, ProjectSummary> projects;
  for (const Json& item : listed.get_array()) {
    const ProjectContainer container = parse_project_container(item);
    if (container.hash.empty() || container.is_one_off) continue;
    ProjectSummary& found = projects[string_at(item.at("Labels"), {label::kProject})];
    ++found.states[container.state];
    found.files = string_at(item.at("Labels"), {label::kConfigFiles});
  }
  Rows rows = {{"NAME", "STATUS", "CONFIG FILES"}};
  JsonArray objects;
  for (const auto& [name, found] : projects) {
    if (!found.states.contains("running") && !ctx.args.get_bool("all")) continue;
    const bool matches = std::ranges::all_of(ctx.args.get_list("filter"), [&](const std::string& filter) {
      return filter.starts_with("name=") && name.contains(filter.substr(5));
    });
    if (!matches) continue;
    std::vector<std::string> states;
    for (const auto& [state, count] : found.states)
      states.push_back(state + "(" + std::to_string(count) + ")");
    rows.push_back({name, join(states, ", "), found.files});
    objects.push_back(
        JsonObject{{"Name", name}, {"Status", join(states, ", ")}, {"ConfigFiles", found.files}});
  }
  if (ctx.args.get_bool("quiet")) {
    for (size_t i = 1; i < rows.size(); ++i) std::puts(rows[i][0].c_str());
  } else if (ctx.args.get("format") == "json") {
    std::puts(dump(objects).c_str());
  } else {
    print_table(rows);
  }
  return 0;
}

Result<int> images_command(CommandContext& ctx) {
  TRY(const ProjectState project_state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_containers(ctx, project_state));
  Rows rows = {{"CONTAINER", "IMAGE", "IMAGE ID", "SIZE"}};
  JsonArray objects;
  std::vector<std::string> ids;
  for (const ProjectContainer& container : containers) {
    TRY(const Json found, get(ctx.api, "/containers/" + container.id + "/json"));
    TRY(const Json image, get(ctx.api, "/images/" + str(found.at("Image")) + "/json"));
    const std::string id = str(found.at("Image"));
    const std::string bare_id = id.starts_with("sha256:") ? id.substr(7) : id;
    const std::string name = str(found.at("Config").at("Image"));
    rows.push_back({container.name, name, bare_id.substr(0, 12),
                    human_size(static_cast<double>(image.at("Size").to_number<int64_t>()))});
    objects.push_back(JsonObject{
        {"ID", id}, {"ContainerName", container.name}, {"Image", name}, {"Size", image.at("Size")}});
    if (std::ranges::find(ids, bare_id) == ids.end()) ids.push_back(bare_id);
  }
  if (ctx.args.get_bool("quiet")) {
    for (const std::string& id : ids) std::puts(id.c_str());
  } else if (ctx.args.get("format") == "json") {
    std::puts(dump(objects).c_str());
  } else {
    print_table(rows);
  }
  return 0;
}

Result<int> port_command(CommandContext& ctx) {
  if (ctx.args.positional.size() != 2)
    return fail(Code::kInvalid, "port requires a service name and a container port");
  const std::string service = ctx.args.positional[0];
  const std::string port = ctx.args.positional[1];
  ctx.args.positional = {service};
  TRY(const ProjectState project_state, load_project_state(ctx));
  TRY(const ProjectContainer container, select_one_container(ctx, project_state, service));
  const std::string protocol = ctx.args.get("protocol");
  TRY(const Json found, get(ctx.api, "/containers/" + container.id + "/json"));
  const Json* bindings =
      cli::object_at(found, {"NetworkSettings", "Ports"}).if_contains(port + "/" + protocol);
  if (!bindings || !bindings->is_array() || bindings->get_array().empty())
    return fail(Code::kNotFound, "no port " + port + "/" + protocol + " for container " + container.name);
  const Json& first = bindings->get_array()[0];
  std::printf("%s:%s\n", string_at(first, {"HostIp"}).c_str(), string_at(first, {"HostPort"}).c_str());
  return 0;
}

// Returns the same fields as `volume ls`.
static JsonObject volume_row(const Json& volume) {
  std::vector<std::string> labels;
  for (const auto& [name, value] : cli::object_at(volume, {"Labels"}))
    labels.push_back(std::string(name) + "=" + str(value));
  std::ranges::sort(labels);
  JsonObject out{{"Driver", volume.at("Driver")},
                 {"Labels", join(labels, ",")},
                 {"Mountpoint", volume.at("Mountpoint")},
                 {"Name", volume.at("Name")},
                 {"Scope", volume.at("Scope")}};
  for (const char* unknown : {"Availability", "Group", "Links", "Size", "Status"}) out[unknown] = "N/A";
  return out;
}

static const cli::ListSpec& volumes_format() {
  static const cli::ListSpec kFormat{.go_type = "*formatter.volumeContext",
                                     .columns = {{"DRIVER", "Driver"}, {"VOLUME NAME", "Name"}},
                                     .extra_columns = {{"SCOPE", "Scope"}, {"MOUNTPOINT", "Mountpoint"}}};
  return kFormat;
}

// Lists volumes by the project label, so it also works without a Compose file.
Result<int> volumes_command(CommandContext& ctx) {
  TRY(const ProjectState project_state, load_project_state(ctx));
  TRYV(select_containers(ctx, project_state));
  std::vector<std::string> selected_volumes;
  for (const std::string& name : ctx.args.positional) {
    const YamlNode* service = project_state.project.section("services").find(name);
    const YamlNode* mounts = service ? service->find("volumes") : nullptr;
    if (!mounts) continue;
    for (const YamlNode& mount : mounts->items) selected_volumes.push_back(mount.text_of("source"));
  }
  TRY(const Json response,
      get(ctx.api, "/volumes?" + label_filter({label::kProject + "=" + project_state.project.name})));
  std::vector<JsonObject> rows;
  const Json& volumes = response.at("Volumes");
  for (const Json& volume : volumes.is_array() ? volumes.get_array() : JsonArray()) {
    const std::string key = string_at(volume, {"Labels", label::kVolume});
    if (!ctx.args.positional.empty() && std::ranges::find(selected_volumes, key) == selected_volumes.end())
      continue;
    rows.push_back(volume_row(volume));
  }
  const std::string format = ctx.args.get_bool("quiet") ? "{{.Name}}" : ctx.args.get("format");
  TRY(const std::string text, cli::format_list(volumes_format(), format, rows));
  std::fputs(text.c_str(), stdout);
  return 0;
}

Result<int> version_command(CommandContext& ctx) {
  const bool as_docker = cli::is_called_as_docker();
  const std::string version = as_docker ? label::kComposeVersion : kVersion;
  if (ctx.args.get("format") == "json")
    std::puts(dump(JsonObject{{"version", version}}).c_str());
  else if (ctx.args.get_bool("short"))
    std::puts(version.c_str());
  else if (as_docker)
    std::printf("Docker Compose version %s (Panal Compose version %s)\n", version.c_str(), kVersion);
  else
    std::printf("Panal Compose version %s\n", kVersion);
  return 0;
}

}  // namespace panal::compose
