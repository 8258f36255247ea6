// Commands that show what there is.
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

using cli::text_at;

// "0.0.0.0:8080->80/tcp", addresses first as docker ps has them.
std::string ports_of(const Json& container) {
  std::vector<std::string> out;
  const Json* ports = container.get_object().if_contains("Ports");
  if (!ports || !ports->is_array()) return "";
  for (const Json& port : ports->get_array()) {
    const JsonObject& one = port.get_object();
    const std::string inside =
        std::to_string(one.at("PrivatePort").to_number<int>()) + "/" + str(one.at("Type"));
    const Json* outside = one.if_contains("PublicPort");
    if (!outside || outside->to_number<int>() == 0) {
      out.push_back(inside);
      continue;
    }
    std::string ip = text_at(port, {"IP"});
    if (ip.contains(':')) ip = "[" + ip + "]";
    out.push_back(ip + ":" + std::to_string(outside->to_number<int>()) + "->" + inside);
  }
  std::ranges::sort(out);
  return join(out, ", ");
}

JsonArray publishers_of(const Json& container) {
  JsonArray out;
  const Json* ports = container.get_object().if_contains("Ports");
  if (!ports || !ports->is_array()) return out;
  for (const Json& port : ports->get_array()) {
    const Json* outside = port.get_object().if_contains("PublicPort");
    out.push_back(JsonObject{{"URL", text_at(port, {"IP"})},
                             {"TargetPort", port.at("PrivatePort")},
                             {"PublishedPort", outside ? *outside : Json(0)},
                             {"Protocol", port.at("Type")}});
  }
  return out;
}

std::string shortened(const std::string& command, bool is_whole = false) {
  return "\"" + (command.size() > 20 && !is_whole ? command.substr(0, 19) + "\u2026" : command) + "\"";
}

std::string age_of(const Json& container) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const Duration age = now - std::chrono::seconds(container.at("Created").to_number<int64_t>());
  return human_duration(age) + " ago";
}

JsonObject as_object(const Json& listed, const Container& container, const State& state,
                     const std::string& project) {
  std::vector<std::string> labels;
  for (const auto& [name, value] : cli::object_at(listed, {"Labels"}))
    labels.push_back(std::string(name) + "=" + str(value));
  return {{"Command", shortened(text_at(listed, {"Command"}))},
          {"ExitCode", state.exit_code},
          {"Health", state.health},
          {"ID", container.id.substr(0, 12)},
          {"Image", text_at(listed, {"Image"})},
          {"Labels", join(labels, ",")},
          {"Name", container.name},
          {"Names", container.name},
          {"Ports", ports_of(listed)},
          {"Project", project},
          {"Publishers", publishers_of(listed)},
          {"RunningFor", age_of(listed)},
          {"Service", container.service},
          {"State", container.state},
          {"Status", text_at(listed, {"Status"})}};
}

const cli::ListForm& ps_form() {
  static const cli::ListForm kForm{.type = "*formatter.ContainerContext",
                                   .columns = {{"NAME", "Name"},
                                               {"IMAGE", "Image"},
                                               {"COMMAND", "Command"},
                                               {"SERVICE", "Service"},
                                               {"CREATED", "RunningFor"},
                                               {"STATUS", "Status"},
                                               {"PORTS", "Ports"}},
                                   .more = {{"CONTAINER ID", "ID"}, {"STATE", "State"}}};
  return kForm;
}

bool is_shown(const Container& container, const Args& args) {
  if (!args.words.empty() && std::ranges::find(args.words, container.service) == args.words.end())
    return false;
  std::vector<std::string> states = args.all("status");
  for (const std::string& filter : args.all("filter")) {
    if (filter.starts_with("status=")) states.push_back(filter.substr(7));
  }
  if (!states.empty()) return std::ranges::find(states, container.state) != states.end();
  return args.on("all") ||
         (container.state != "exited" && container.state != "created" && container.state != "dead");
}

}  // namespace

Result<int> ps_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRYV(chosen(call, known));
  const std::string format = call.args.get("format");
  const bool is_template = format != "table" && format != "json";
  std::vector<JsonObject> shown;  // for a template
  TRY(const Json listed,
      get(call.api, "/containers/json?all=1&" + with_labels({label::kProject + "=" + known.project.name})));
  Rows rows = {{"NAME", "IMAGE", "COMMAND", "SERVICE", "CREATED", "STATUS", "PORTS"}};
  std::vector<std::string> services;
  for (const Container& container : known.containers) {
    if (container.is_one_off || !is_shown(container, call.args)) continue;
    const bool is_orphan = known.has_files && !known.project.section("services").find(container.service) &&
                           !known.project.disabled.find(container.service);
    if (is_orphan && !call.args.on("orphans")) continue;
    const auto& all = listed.get_array();
    const auto own =
        std::ranges::find_if(all, [&](const Json& each) { return text_at(each, {"Id"}) == container.id; });
    if (own == all.end()) continue;
    services.push_back(container.service);
    if (call.args.on("quiet")) {
      std::puts(container.id.c_str());
    } else if (format == "json" || is_template) {
      TRY(const State state, state_of(call.api, container.id));
      shown.push_back(as_object(*own, container, state, known.project.name));
      if (!is_template) std::puts(dump(shown.back()).c_str());
    } else {
      rows.push_back({container.name, text_at(*own, {"Image"}),
                      shortened(text_at(*own, {"Command"}), call.args.on("no-trunc")), container.service,
                      age_of(*own), text_at(*own, {"Status"}), ports_of(*own)});
    }
  }
  if (call.args.on("services")) {
    services.erase(std::ranges::unique(services).begin(), services.end());
    for (const std::string& service : services) std::puts(service.c_str());
  } else if (!call.args.on("quiet") && is_template) {
    TRY(const std::string text, cli::list_text(ps_form(), format, shown));
    std::fputs(text.c_str(), stdout);
  } else if (!call.args.on("quiet") && format == "table") {
    print_table(rows);
  }
  return 0;
}

Result<int> ls_command(Call& call) {
  for (const std::string& filter : call.args.all("filter")) {
    if (!filter.starts_with("name="))
      return fail(Code::kInvalid, "invalid filter \"" + filter + "\": expected name=TEXT");
  }
  TRY(const Json listed, get(call.api, "/containers/json?all=1&" + with_labels({label::kProject})));
  struct Found {
    std::map<std::string, int> states;
    std::string files;
  };
  std::map<std::string, Found> projects;
  for (const Json& each : listed.get_array()) {
    const Container container = container_of(each);
    if (container.hash.empty() || container.is_one_off) continue;
    Found& found = projects[text_at(each.at("Labels"), {label::kProject})];
    ++found.states[container.state];
    found.files = text_at(each.at("Labels"), {label::kFiles});
  }
  Rows rows = {{"NAME", "STATUS", "CONFIG FILES"}};
  JsonArray all;
  for (const auto& [name, found] : projects) {
    if (!found.states.contains("running") && !call.args.on("all")) continue;
    const bool is_wanted = std::ranges::all_of(call.args.all("filter"), [&](const std::string& filter) {
      return filter.starts_with("name=") && name.contains(filter.substr(5));
    });
    if (!is_wanted) continue;
    std::vector<std::string> states;
    for (const auto& [state, count] : found.states)
      states.push_back(state + "(" + std::to_string(count) + ")");
    rows.push_back({name, join(states, ", "), found.files});
    all.push_back(JsonObject{{"Name", name}, {"Status", join(states, ", ")}, {"ConfigFiles", found.files}});
  }
  if (call.args.on("quiet")) {
    for (size_t i = 1; i < rows.size(); ++i) std::puts(rows[i][0].c_str());
  } else if (call.args.get("format") == "json") {
    std::puts(dump(all).c_str());
  } else {
    print_table(rows);
  }
  return 0;
}

Result<int> images_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(const std::vector<Container> all, chosen(call, known));
  Rows rows = {{"CONTAINER", "IMAGE", "IMAGE ID", "SIZE"}};
  JsonArray objects;
  std::vector<std::string> ids;
  for (const Container& container : all) {
    TRY(const Json found, get(call.api, "/containers/" + container.id + "/json"));
    TRY(const Json image, get(call.api, "/images/" + str(found.at("Image")) + "/json"));
    const std::string id = str(found.at("Image"));
    const std::string plain = id.starts_with("sha256:") ? id.substr(7) : id;
    const std::string name = str(found.at("Config").at("Image"));
    rows.push_back({container.name, name, plain.substr(0, 12),
                    human_size(static_cast<double>(image.at("Size").to_number<int64_t>()))});
    objects.push_back(JsonObject{
        {"ID", id}, {"ContainerName", container.name}, {"Image", name}, {"Size", image.at("Size")}});
    if (std::ranges::find(ids, plain) == ids.end()) ids.push_back(plain);
  }
  if (call.args.on("quiet")) {
    for (const std::string& id : ids) std::puts(id.c_str());
  } else if (call.args.get("format") == "json") {
    std::puts(dump(objects).c_str());
  } else {
    print_table(rows);
  }
  return 0;
}

Result<int> port_command(Call& call) {
  if (call.args.words.size() != 2)
    return fail(Code::kInvalid, "port requires a service name and a container port");
  const std::string service = call.args.words[0];
  const std::string port = call.args.words[1];
  call.args.words = {service};
  TRY(const Known known, known_project(call));
  TRY(const Container container, one_of(call, known, service));
  const std::string protocol = call.args.get("protocol");
  TRY(const Json found, get(call.api, "/containers/" + container.id + "/json"));
  const Json* bindings =
      cli::object_at(found, {"NetworkSettings", "Ports"}).if_contains(port + "/" + protocol);
  if (!bindings || !bindings->is_array() || bindings->get_array().empty())
    return fail(Code::kNotFound, "no port " + port + "/" + protocol + " for container " + container.name);
  const Json& first = bindings->get_array()[0];
  std::printf("%s:%s\n", text_at(first, {"HostIp"}).c_str(), text_at(first, {"HostPort"}).c_str());
  return 0;
}

// The fields that `volume ls` has.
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

static const cli::ListForm& volumes_form() {
  static const cli::ListForm kForm{.type = "*formatter.volumeContext",
                                   .columns = {{"DRIVER", "Driver"}, {"VOLUME NAME", "Name"}},
                                   .more = {{"SCOPE", "Scope"}, {"MOUNTPOINT", "Mountpoint"}}};
  return kForm;
}

// Without files: what carries the project's label.
Result<int> volumes_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRYV(chosen(call, known));
  std::vector<std::string> wanted;
  for (const std::string& name : call.args.words) {
    const YamlNode* service = known.project.section("services").find(name);
    const YamlNode* mounts = service ? service->find("volumes") : nullptr;
    if (!mounts) continue;
    for (const YamlNode& mount : mounts->items) wanted.push_back(mount.text_of("source"));
  }
  TRY(const Json answer,
      get(call.api, "/volumes?" + with_labels({label::kProject + "=" + known.project.name})));
  std::vector<JsonObject> rows;
  const Json& volumes = answer.at("Volumes");
  for (const Json& volume : volumes.is_array() ? volumes.get_array() : JsonArray()) {
    const std::string key = text_at(volume, {"Labels", label::kVolume});
    if (!call.args.words.empty() && std::ranges::find(wanted, key) == wanted.end()) continue;
    rows.push_back(volume_row(volume));
  }
  const std::string format = call.args.on("quiet") ? "{{.Name}}" : call.args.get("format");
  TRY(const std::string text, cli::list_text(volumes_form(), format, rows));
  std::fputs(text.c_str(), stdout);
  return 0;
}

Result<int> version_command(Call& call) {
  const bool as_docker = cli::is_called_as_docker();
  const std::string version = as_docker ? label::kHashedAs : kVersion;
  if (call.args.get("format") == "json")
    std::puts(dump(JsonObject{{"version", version}}).c_str());
  else if (call.args.on("short"))
    std::puts(version.c_str());
  else if (as_docker)
    std::printf("Docker Compose version %s (Panal Compose version %s)\n", version.c_str(), kVersion);
  else
    std::printf("Panal Compose version %s\n", kVersion);
  return 0;
}

}  // namespace panal::compose
