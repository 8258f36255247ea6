#include "cli/container/list.h"

#include <algorithm>

#include "cli/container/ports.h"
#include "cli/format/go_record.h"
#include "cli/format/values.h"

namespace panal::cli {

std::string filters_of(const Args& args) {
  JsonObject out;
  for (const auto& filter : args.all("filter")) {
    if (filter.empty()) continue;
    const size_t equals = filter.find('=');
    const std::string key = lower(trim(filter.substr(0, equals))), value(trim(filter.substr(equals + 1)));
    if (!out.contains(key)) out[key] = JsonObject{};
    out[key].get_object()[value] = true;
  }
  return out.empty() ? "" : url_encode(dump(out));
}

// The tag without its digest. An engine names by id what has no tag any more.
static std::string image_text(const Json& container, bool whole) {
  const std::string image = text_at(container, {"Image"});
  if (image.empty()) return "<no image>";
  if (whole) return image;
  const std::string id = text_at(container, {"ImageID"});
  if (short_id(image) == short_id(id) && image.size() >= 12) return short_id(id);
  return image.substr(0, image.find('@'));
}

static std::string names_text(const Json& container, bool whole) {
  std::vector<std::string> out;
  for (const auto& name : array_at(container, {"Names"})) {
    const std::string text = str(name).substr(str(name).starts_with('/'));
    if (whole || !text.contains('/')) out.push_back(text);  // others are links'
  }
  return join(out, ",");
}

static std::string mounts_text(const Json& container, bool whole) {
  std::vector<std::string> out;
  for (const auto& mount : array_at(container, {"Mounts"})) {
    const std::string name = text_at(mount, {"Name"});
    const std::string text = name.empty() ? text_at(mount, {"Source"}) : name;
    out.push_back(whole ? text : cut_text(text, 15));
  }
  return join(out, ",");
}

static std::string networks_text(const Json& container) {
  std::vector<std::string> out;
  for (const auto& [name, endpoint] : object_at(container, {"NetworkSettings", "Networks"}))
    out.emplace_back(name);
  std::ranges::sort(out);
  return join(out, ",");
}

static std::string size_shown(const Json& container) {
  const auto own = static_cast<double>(number_at(container, {"SizeRw"}));
  const auto all = static_cast<double>(number_at(container, {"SizeRootFs"}));
  return size_text(own, 3) + (all > 0 ? " (virtual " + size_text(all, 3) + ")" : "");
}

JsonObject container_row(const Json& c, bool whole) {
  const std::string id = text_at(c, {"Id"}), command = text_at(c, {"Command"});
  const WallTime created{std::chrono::seconds(number_at(c, {"Created"}))};
  const auto& mounts = array_at(c, {"Mounts"});
  const auto is_volume = [](const Json& mount) { return text_at(mount, {"Driver"}) == "local"; };
  const Json* platform = find_at(c, {"Platform"});
  return {
      {"Command", go_quoted(whole ? command : cut_text(command, 20))},
      {"CreatedAt", go_time(created)},
      {"ID", whole ? id : short_id(id)},
      {"Image", image_text(c, whole)},
      {"Labels", labels_column(object_at(c, {"Labels"}))},
      {"LocalVolumes", std::to_string(std::ranges::count_if(mounts, is_volume))},
      {"Mounts", mounts_text(c, whole)},
      {"Names", names_text(c, whole)},
      {"Networks", networks_text(c)},
      {"Platform", platform ? *platform : Json()},
      {"Ports", ports_text(array_at(c, {"Ports"}))},
      {"RunningFor", since(created) + " ago"},
      {"Size", size_shown(c)},
      {"State", text_at(c, {"State"})},
      {"Status", text_at(c, {"Status"})},
  };
}

static ListForm container_form(bool with_size) {
  ListForm form{
      .setting = "psFormat",
      .type = "*formatter.ContainerContext",
      .columns = {{"CONTAINER ID", "ID"},
                  {"IMAGE", "Image"},
                  {"COMMAND", "Command"},
                  {"CREATED", "RunningFor"},
                  {"STATUS", "Status"},
                  {"PORTS", "Ports"},
                  {"NAMES", "Names"}},
      .more = {{"CREATED AT", "CreatedAt"},
               {"STATE", "State"},
               {"LABELS", "Labels"},
               {"MOUNTS", "Mounts"},
               {"LOCAL VOLUMES", "LocalVolumes"},
               {"NETWORKS", "Networks"},
               {"PLATFORM", "Platform"},
               {"SIZE", "Size"}},
      .raw =
          "container_id: {{.ID}}\nimage: {{.Image}}\ncommand: {{.Command}}\ncreated_at: {{.CreatedAt}}\n"
          "state: {{- pad .State 1 0}}\nstatus: {{- pad .Status 1 0}}\nnames: {{.Names}}\n"
          "labels: {{- pad .Labels 1 0}}\nports: {{- pad .Ports 1 0}}\n",
      .is_ps = true,
  };
  if (with_size) form.columns.push_back({"SIZE", "Size"});
  return form;
}

Result<int> list_containers(Session& s) {
  const ListForm form = container_form(s.args.on("size"));
  if (s.args.on("quiet") && s.args.has("format"))
    complain("WARNING: Ignoring custom format, because both --format and --quiet are set.");
  const bool sizes = s.args.on("size") || (!s.args.on("quiet") && list_format(s, form).contains(".Size"));
  int64_t last = s.args.has("last") ? s.args.number("last") : -1;
  if (s.args.on("latest") && !s.args.has("last")) last = 1;
  std::string path = "/containers/json?all=" + std::string(s.args.on("all") || last > 0 ? "1" : "0");
  if (last > 0) path += "&limit=" + std::to_string(last);
  if (sizes) path += "&size=1";
  if (const std::string filters = filters_of(s.args); !filters.empty()) path += "&filters=" + filters;
  TRY(const Json answer, s.engine.get(path));
  std::vector<JsonObject> rows;
  for (const auto& container : array_at(answer, {}))
    rows.push_back(container_row(container, s.args.on("no-trunc")));
  return print_list(s, form, rows);
}

}  // namespace panal::cli
