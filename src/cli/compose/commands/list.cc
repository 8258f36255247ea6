// Implements the commands that print information: ps, ls, images, port, volumes and version.
#include <algorithm>
#include <cstdio>
#include <set>

#include "base/text.h"
#include "base/time.h"
#include "base/version.h"
#include "cli/compose/commands/command_context.h"
#include "cli/compose/commands/commands.h"
#include "cli/format/go_record.h"
#include "cli/format/list.h"
#include "cli/format/rows.h"
#include "cli/format/table.h"
#include "cli/format/values.h"
#include "cli/system/version.h"
#include "client/image_reference.h"
#include "client/images.h"
#include "client/volumes.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

// Formats the ports as `docker ps` does.
std::string format_ports(const client::ContainerSummary& summary) {
  return str(cli::container_row(summary, /*no_trunc=*/false).at("Ports"));
}

JsonArray port_publishers(std::vector<client::ContainerPort> ports) {
  std::ranges::stable_sort(ports, {}, &client::ContainerPort::container_port);
  JsonArray out;
  for (const client::ContainerPort& port : ports)
    out.push_back(JsonObject{{"URL", port.ip},
                             {"TargetPort", port.container_port},
                             {"PublishedPort", port.host_port},
                             {"Protocol", port.protocol}});
  return out;
}

// Quotes the command, and shortens it to 20 characters with an ellipsis unless `no_trunc` is set.
std::string format_command(const std::string& command, bool no_trunc) {
  return cli::go_quote(no_trunc ? command : cli::ellipsize(command, 20));
}

// A container that `ps` shows.
struct ListedContainer {
  ProjectContainer container;
  client::ContainerSummary summary;
};

// Returns the fields for --format json and for templates.
Result<JsonObject> container_row(const CommandContext& ctx, const ListedContainer& listed,
                                 const std::string& project) {
  const auto& [container, summary] = listed;
  TRY(const client::ContainerDetails details, ctx.client.containers().inspect(container.id));
  const bool no_trunc = ctx.args.get_bool("no-trunc");
  const JsonObject engine_row = cli::container_row(summary, no_trunc);
  return JsonObject{{"Command", format_command(summary.command, no_trunc)},
                    {"CreatedAt", engine_row.at("CreatedAt")},
                    {"ExitCode", details.exit_code},
                    {"Health", details.health},
                    {"ID", engine_row.at("ID")},
                    {"Image", summary.image},
                    {"Labels", cli::labels_column(summary.labels)},
                    {"LocalVolumes", engine_row.at("LocalVolumes")},
                    {"Mounts", engine_row.at("Mounts")},
                    {"Name", container.name},
                    {"Names", container.name},
                    {"Networks", engine_row.at("Networks")},
                    {"Ports", format_ports(summary)},
                    {"Project", project},
                    {"Publishers", port_publishers(summary.ports)},
                    {"RunningFor", cli::format_time_since(summary.created) + " ago"},
                    {"Service", container.service},
                    {"Size", engine_row.at("Size")},
                    {"State", container.state},
                    {"Status", summary.status}};
}

// Applies --all, --status and --filter. Naming a state also shows stopped and one-off containers.
bool matches_ps_filters(const ProjectContainer& container, const Args& args) {
  std::vector<std::string> states = args.get_list("status");
  for (const std::string& filter : args.get_list("filter")) {
    if (filter.starts_with("status=")) states.push_back(filter.substr(7));
  }
  if (!states.empty()) return std::ranges::find(states, container.state) != states.end();
  if (args.get_bool("all")) return true;
  return !container.is_one_off && container.state != "exited" && container.state != "created" &&
         container.state != "dead";
}

// Returns the containers that `ps` shows, with the summaries that hold their image, ports and status. It
// leaves out any container that was removed after `state` was loaded.
Result<std::vector<ListedContainer>> list_ps_containers(const CommandContext& ctx,
                                                        const ProjectState& state) {
  TRY(const auto summaries,
      ctx.client.containers().list({.all = true, .filters = project_filter(state.project.name)}));
  std::vector<ListedContainer> out;
  const bool hides_orphans = !ctx.args.get_bool("orphans") && !state.selection.is_by_labels;
  for (const ProjectContainer& container : state.selection.containers) {
    if (!matches_ps_filters(container, ctx.args)) continue;
    // As in Docker Compose, this hides inactive profiles too.
    if (hides_orphans && !state.project.find_service(container.service)) continue;
    const auto summary = std::ranges::find(summaries, container.id, &client::ContainerSummary::id);
    if (summary != summaries.end()) out.push_back({container, *summary});
  }
  return out;
}

void print_ps_table(const std::vector<ListedContainer>& containers, bool no_trunc) {
  cli::TableRows rows = {{"NAME", "IMAGE", "COMMAND", "SERVICE", "CREATED", "STATUS", "PORTS"}};
  for (const auto& [container, summary] : containers)
    rows.push_back({container.name, summary.image, format_command(summary.command, no_trunc),
                    container.service, cli::format_time_since(summary.created) + " ago", summary.status,
                    format_ports(summary)});
  std::fputs(cli::format_table(rows).c_str(), stdout);
}

}  // namespace

Result<int> ps_command(CommandContext& ctx) {
  for (const std::string& filter : ctx.args.get_list("filter"))
    if (!filter.empty() && !filter.starts_with("status="))
      return fail(Code::kInvalid, "invalid filter '" + filter + "': only status=STATE is supported");
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kInspect, ctx.args.positional));
  TRY(const std::vector<ListedContainer> containers, list_ps_containers(ctx, state));
  const std::string format = ctx.args.get("format");

  // As in Compose, --quiet takes precedence over --services, and both over --format.
  if (ctx.args.get_bool("quiet")) {
    for (const ListedContainer& listed : containers) std::puts(listed.container.id.c_str());
    return 0;
  }
  if (ctx.args.get_bool("services")) {
    std::set<std::string> services;
    for (const ListedContainer& listed : containers) services.insert(listed.container.service);
    for (const std::string& service : services) std::puts(service.c_str());
    return 0;
  }
  if (format == "table") {
    print_ps_table(containers, ctx.args.get_bool("no-trunc"));
    return 0;
  }

  std::vector<JsonObject> rows;
  for (const ListedContainer& listed : containers) {
    TRY(rows.emplace_back(), container_row(ctx, listed, state.project.name));
  }
  const cli::ListSpec list_spec{
      .go_type = "*formatter.ContainerContext",
      .columns = {{"NAME", "Name"},
                  {"IMAGE", "Image"},
                  {"COMMAND", "Command"},
                  {"SERVICE", "Service"},
                  {"CREATED", "RunningFor"},
                  {"STATUS", "Status"},
                  {"PORTS", "Ports"}},
      .extra_columns = {{"CONTAINER ID", "ID"}, {"CREATED AT", "CreatedAt"}, {"STATE", "State"}}};
  TRY(const std::string text, cli::format_list(list_spec, format, rows));
  std::fputs(text.c_str(), stdout);
  return 0;
}

// Lists the Compose projects, which it derives from the labels of all containers.
Result<int> ls_command(CommandContext& ctx) {
  for (const std::string& filter : ctx.args.get_list("filter")) {
    if (!filter.starts_with("name="))
      return fail(Code::kInvalid, "invalid filter \"" + filter + "\": expected name=TEXT");
  }
  TRY(const auto summaries, ctx.client.containers().list(
                                {.all = true, .filters = client::Filters().add("label", label::kProject)}));
  struct ProjectSummary {
    std::map<std::string, int> states;
    std::string files;
  };
  std::map<std::string, ProjectSummary> projects;
  for (const client::ContainerSummary& summary : summaries) {
    const ProjectContainer container = to_project_container(summary);
    // A container without a config hash has only inherited the project label from its image.
    if (container.hash.empty() || container.is_one_off) continue;
    ProjectSummary& found = projects[label_value(summary.labels, label::kProject)];
    ++found.states[container.state];
    found.files = label_value(summary.labels, label::kConfigFiles);
  }
  cli::TableRows rows = {{"NAME", "STATUS", "CONFIG FILES"}};
  JsonArray objects;
  for (const auto& [name, found] : projects) {
    if (!found.states.contains("running") && !ctx.args.get_bool("all")) continue;
    const bool matches = std::ranges::all_of(ctx.args.get_list("filter"), [&](const std::string& filter) {
      return name.contains(filter.substr(5));
    });
    if (!matches) continue;
    std::vector<std::string> states;
    states.reserve(found.states.size());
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
    std::fputs(cli::format_table(rows).c_str(), stdout);
  }
  return 0;
}

// Returns the fields of `images --format json` for one container.
static Result<JsonObject> container_image_row(const Context& ctx, const ProjectContainer& container) {
  TRY(const client::ContainerDetails details, ctx.client.containers().inspect(container.id));
  TRY(const Json image, ctx.client.images().inspect_raw(details.image_id));
  client::ImageReference name = client::split_reference(details.image);
  if (name.tag.empty() && name.digest.empty()) name.tag = "latest";
  // A container that was created from an image ID has no name to show.
  if (cli::short_id(details.image) == cli::short_id(details.image_id)) name = {};
  for (const std::string_view prefix : {"docker.io/library/", "docker.io/"})
    if (name.repository.starts_with(prefix)) name.repository.erase(0, prefix.size());
  const std::string variant = string_at(image, {"Variant"});
  const std::string tagged = string_at(image, {"Metadata", "LastTagTime"});
  const bool has_tag_time = parse_rfc3339(tagged).value_or(WallTime()) > WallTime();
  return JsonObject{{"ID", details.image_id},
                    {"ContainerName", container.name},
                    {"Image", details.image},
                    {"Repository", name.repository},
                    {"Tag", name.tag},
                    {"Platform", string_at(image, {"Os"}) + "/" + string_at(image, {"Architecture"}) +
                                     (variant.empty() ? "" : "/" + variant)},
                    {"Size", int_at(image, {"Size"})},
                    {"LastTagTime", has_tag_time ? tagged : string_at(image, {"Created"})}};
}

Result<int> images_command(CommandContext& ctx) {
  TRY(const ProjectState project_state,
      load_project_state(ctx, SelectionKind::kInspect, ctx.args.positional));
  cli::TableRows rows = {{"CONTAINER", "REPOSITORY", "TAG", "PLATFORM", "IMAGE ID", "SIZE", "CREATED"}};
  JsonArray objects;
  std::vector<std::string> ids;
  for (const ProjectContainer& container : project_state.selection.containers) {
    TRY(const JsonObject fields, container_image_row(ctx, container));
    const Json row = fields;
    const auto or_none = [&](std::string_view field) {
      const std::string text = string_at(row, {field});
      return text.empty() ? std::string("<none>") : text;
    };
    const std::string id = string_at(row, {"ID"});
    const std::string bare_id = id.starts_with("sha256:") ? id.substr(7) : id;
    const std::string age = cli::format_time_since(string_at(row, {"LastTagTime"}));
    rows.push_back({container.name, or_none("Repository"), or_none("Tag"), string_at(row, {"Platform"}),
                    cli::short_id(id),
                    cli::format_size(static_cast<double>(int_at(row, {"Size"})), /*digits=*/3),
                    age.empty() ? "N/A" : age + " ago"});
    objects.push_back(row);
    if (std::ranges::find(ids, bare_id) == ids.end()) ids.push_back(bare_id);
  }
  if (ctx.args.get_bool("quiet")) {
    for (const std::string& id : ids) std::puts(id.c_str());
  } else if (ctx.args.get("format") == "json") {
    std::puts(dump(objects).c_str());
  } else {
    std::fputs(cli::format_table(rows).c_str(), stdout);
  }
  return 0;
}

Result<int> port_command(CommandContext& ctx) {
  const std::string service = ctx.args.positional[0];
  const std::string port = ctx.args.positional[1];
  TRY(const ProjectState project_state, load_project_state(ctx, SelectionKind::kInspect, {}));
  TRY(const ProjectContainer container, select_one_container(ctx, project_state, service));
  const std::string key = port + "/" + ctx.args.get("protocol");
  TRY(client::ContainerDetails details, ctx.client.containers().inspect(container.id));
  const std::vector<client::PortBinding>& bindings = details.ports[key];
  if (bindings.empty()) return fail(Code::kNotFound, "no port " + key + " for container " + container.name);
  std::printf("%s:%s\n", bindings[0].host_ip.c_str(), bindings[0].host_port.c_str());
  return 0;
}

// Lists volumes by the project label, so it also works without a Compose file.
Result<int> volumes_command(CommandContext& ctx) {
  TRY(const ProjectState project_state,
      load_project_state(ctx, SelectionKind::kInspect, ctx.args.positional, ExistingVolumes::kList));
  TRY(const auto volumes, ctx.client.volumes().list(project_filter(project_state.project.name)));
  std::vector<JsonObject> rows;
  for (const client::VolumeSummary& volume : volumes)
    if (project_state.selection.volumes.contains(volume.name)) rows.push_back(cli::volume_row(volume));
  const std::string format = ctx.args.get_bool("quiet") ? "{{.Name}}" : ctx.args.get("format");
  const cli::ListSpec list_spec{.go_type = "*formatter.volumeContext",
                                .columns = {{"DRIVER", "Driver"}, {"VOLUME NAME", "Name"}},
                                .extra_columns = {{"SCOPE", "Scope"}, {"MOUNTPOINT", "Mountpoint"}}};
  TRY(const std::string text, cli::format_list(list_spec, format, rows));
  std::fputs(text.c_str(), stdout);
  return 0;
}

Result<int> version_command(CommandContext& ctx) {
  // Under Docker's names, the client reports the Docker Compose release whose config hashes it reproduces.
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
