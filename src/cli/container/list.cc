#include "cli/container/list.h"

#include <algorithm>

#include "cli/container/ports.h"
#include "cli/format/go_record.h"
#include "cli/format/values.h"

namespace panal::cli {

std::string encode_filters(const Args& args) {
  JsonObject out;
  for (const auto& filter : args.get_list("filter")) {
    if (filter.empty()) continue;
    const size_t equals = filter.find('=');
    const std::string key = lower(trim(filter.substr(0, equals))), value(trim(filter.substr(equals + 1)));
    if (!out.contains(key)) out[key] = JsonObject{};
    out[key].get_object()[value] = true;
  }
  return out.empty() ? "" : url_encode(dump(out));
}

// Returns the image reference without its digest. The daemon reports the image ID if the tag no longer refers
// to that image.
static std::string format_image(const Json& container, bool no_trunc) {
  const std::string image = string_at(container, {"Image"});
  if (image.empty()) return "<no image>";
  if (no_trunc) return image;
  const std::string id = string_at(container, {"ImageID"});
  if (short_id(image) == short_id(id) && image.size() >= 12) return short_id(id);
  return image.substr(0, image.find('@'));
}

static std::string format_names(const Json& container, bool no_trunc) {
  std::vector<std::string> out;
  for (const auto& name : array_at(container, {"Names"})) {
    const std::string text = str(name).substr(str(name).starts_with('/'));
    if (no_trunc || !text.contains('/')) out.push_back(text);  // A name with a slash is a link alias.
  }
  return join(out, ",");
}

static std::string format_mounts(const Json& container, bool no_trunc) {
  std::vector<std::string> out;
  for (const auto& mount : array_at(container, {"Mounts"})) {
    const std::string name = string_at(mount, {"Name"});
    const std::string text = name.empty() ? string_at(mount, {"Source"}) : name;
    out.push_back(no_trunc ? text : ellipsize(text, 15));
  }
  return join(out, ",");
}

static std::string format_networks(const Json& container) {
  std::vector<std::string> out;
  for (const auto& [name, endpoint] : object_at(container, {"NetworkSettings", "Networks"}))
    out.emplace_back(name);
  std::ranges::sort(out);
  return join(out, ",");
}

static std::string format_container_size(const Json& container) {
  const auto writable_size = static_cast<double>(int_at(container, {"SizeRw"}));
  const auto total_size = static_cast<double>(int_at(container, {"SizeRootFs"}));
  return format_size(writable_size, 3) +
         (total_size > 0 ? " (virtual " + format_size(total_size, 3) + ")" : "");
}

JsonObject container_row(const Json& container, bool no_trunc) {
  const std::string id = string_at(container, {"Id"}), command = string_at(container, {"Command"});
  const WallTime created{std::chrono::seconds(int_at(container, {"Created"}))};
  const auto& mounts = array_at(container, {"Mounts"});
  const auto is_volume = [](const Json& mount) { return string_at(mount, {"Driver"}) == "local"; };
  const Json* platform = find_at(container, {"Platform"});
  return {
      {"Command", go_quote(no_trunc ? command : ellipsize(command, 20))},
      {"CreatedAt", format_go_time(created)},
      {"ID", no_trunc ? id : short_id(id)},
      {"Image", format_image(container, no_trunc)},
      {"Labels", labels_column(object_at(container, {"Labels"}))},
      {"LocalVolumes", std::to_string(std::ranges::count_if(mounts, is_volume))},
      {"Mounts", format_mounts(container, no_trunc)},
      {"Names", format_names(container, no_trunc)},
      {"Networks", format_networks(container)},
      {"Platform", platform ? *platform : Json()},
      {"Ports", format_container_ports(array_at(container, {"Ports"}))},
      {"RunningFor", format_time_since(created) + " ago"},
      {"Size", format_container_size(container)},
      {"State", string_at(container, {"State"})},
      {"Status", string_at(container, {"Status"})},
  };
}

static ListSpec container_list_spec(bool with_size) {
  ListSpec list_spec{
      .config_key = "psFormat",
      .go_type = "*formatter.ContainerContext",
      .columns = {{"CONTAINER ID", "ID"},
                  {"IMAGE", "Image"},
                  {"COMMAND", "Command"},
                  {"CREATED", "RunningFor"},
                  {"STATUS", "Status"},
                  {"PORTS", "Ports"},
                  {"NAMES", "Names"}},
      .extra_columns = {{"CREATED AT", "CreatedAt"},
                        {"STATE", "State"},
                        {"LABELS", "Labels"},
                        {"MOUNTS", "Mounts"},
                        {"LOCAL VOLUMES", "LocalVolumes"},
                        {"NETWORKS", "Networks"},
                        {"PLATFORM", "Platform"},
                        {"SIZE", "Size"}},
      .raw_template =
          "container_id: {{.ID}}\nimage: {{.Image}}\ncommand: {{.Command}}\ncreated_at: {{.CreatedAt}}\n"
          "state: {{- pad .State 1 0}}\nstatus: {{- pad .Status 1 0}}\nnames: {{.Names}}\n"
          "labels: {{- pad .Labels 1 0}}\nports: {{- pad .Ports 1 0}}\n",
      .uses_ps_errors = true,
  };
  if (with_size) list_spec.columns.push_back({"SIZE", "Size"});
  return list_spec;
}

Result<int> list_containers(Session& session) {
  const ListSpec list_spec = container_list_spec(session.args.get_bool("size"));
  if (session.args.get_bool("quiet") && session.args.has("format"))
    print_error("WARNING: Ignoring custom format, because both --format and --quiet are set.");
  const bool needs_sizes =
      session.args.get_bool("size") ||
      (!session.args.get_bool("quiet") && resolve_list_format(session, list_spec).contains(".Size"));
  int64_t last = session.args.has("last") ? session.args.get_int("last") : -1;
  if (session.args.get_bool("latest") && !session.args.has("last")) last = 1;
  std::string path =
      "/containers/json?all=" + std::string(session.args.get_bool("all") || last > 0 ? "1" : "0");
  if (last > 0) path += "&limit=" + std::to_string(last);
  if (needs_sizes) path += "&size=1";
  if (const std::string filters = encode_filters(session.args); !filters.empty())
    path += "&filters=" + filters;
  TRY(const Json response, session.client.get(path));
  std::vector<JsonObject> rows;
  for (const auto& container : array_at(response, {}))
    rows.push_back(container_row(container, session.args.get_bool("no-trunc")));
  return print_list(session, list_spec, rows);
}

}  // namespace panal::cli
