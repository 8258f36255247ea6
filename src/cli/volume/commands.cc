// Volumes.
#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/container/list.h"
#include "cli/format/go_record.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as dangling=true or name=data"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', Kind::kSwitch, "Print only names"},
};
constexpr Flag kCreate[] = {
    {"driver", 'd', Kind::kText, "Volume driver; only \"local\" is supported", "local"},
    {"label", 0, Kind::kList, "Add a label to the volume (KEY=VALUE)"},
    {"name", 0, Kind::kText, "Name of the volume, as an alternative to the VOLUME argument"},
    {"opt", 'o', Kind::kList, "Set a volume driver option (KEY=VALUE), such as type=nfs"},
};
constexpr Flag kForce[] = {{"force", 'f', Kind::kSwitch, "Do not fail if a volume does not exist"}};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"}};
constexpr Flag kPrune[] = {{"all", 'a', Kind::kSwitch, "Also remove unused named volumes"}};

std::string volume_path(const std::string& name) { return "/volumes/" + url_encode(name); }

Result<int> list_volumes(Session& s) {
  const std::string filters = filters_of(s.args);
  TRY(const Json answer, s.engine.get("/volumes" + (filters.empty() ? "" : "?filters=" + filters)));
  std::vector<JsonObject> rows;
  for (const auto& v : array_at(answer, {"Volumes"}))
    rows.push_back({{"Availability", "N/A"},
                    {"Driver", text_at(v, {"Driver"})},
                    {"Group", "N/A"},
                    {"Labels", labels_column(object_at(v, {"Labels"}))},
                    {"Links", "N/A"},
                    {"Mountpoint", text_at(v, {"Mountpoint"})},
                    {"Name", text_at(v, {"Name"})},
                    {"Scope", text_at(v, {"Scope"})},
                    {"Size", "N/A"},
                    {"Status", "N/A"}});
  sort_rows(rows);
  const ListForm form{.setting = "volumesFormat",
                      .type = "*formatter.volumeContext",
                      .columns = {{"DRIVER", "Driver"}, {"VOLUME NAME", "Name"}},
                      .more = {{"SCOPE", "Scope"},
                               {"MOUNTPOINT", "Mountpoint"},
                               {"LINKS", "Links"},
                               {"SIZE", "Size"},
                               {"GROUP", "Group"},
                               {"AVAILABILITY", "Availability"},
                               {"STATUS", "Status"}},
                      .quiet = "Name",
                      .raw = "name: {{.Name}}\ndriver: {{.Driver}}\n"};
  return print_list(s, form, rows);
}

Result<int> create_volume(Session& s) {
  if (!s.args.words.empty() && !s.args.get("name").empty())
    return fail(
        Code::kInvalid,
        "conflicting options: specify the volume name either with --name or as an argument, not both");
  JsonObject wish{{"Name", s.args.words.empty() ? s.args.get("name") : s.args.words[0]},
                  {"Driver", s.args.get("driver")}};
  TRY(wish["DriverOpts"], pairs(s.args, "opt"));
  TRY(wish["Labels"], pairs(s.args, "label"));
  TRY(const Json made, s.engine.post("/volumes/create", wish));
  std::puts(text_at(made, {"Name"}).c_str());
  return 0;
}

Result<int> remove_volumes(Session& s) {
  return for_each_word(s, [&](const std::string& name) {
    return s.engine.remove(volume_path(name) + (s.args.on("force") ? "?force=1" : ""));
  });
}

Result<int> inspect_volumes(Session& s) {
  return inspect(s, [&](const std::string& name) { return s.engine.get(volume_path(name)); }, SecondTry::kNo);
}

}  // namespace

Table volume_commands() {
  static const Command kAll[] = {
      {"volume ls", "volume list", "", "List volumes", {kList}, list_volumes},
      {"volume create", "", "[VOLUME]", "Create a volume", {kCreate}, create_volume},
      {"volume rm", "volume remove", "VOLUME [VOLUME...]", "Remove volumes", {kForce}, remove_volumes},
      {"volume inspect",
       "",
       "VOLUME [VOLUME...]",
       "Show the configuration and mount point of volumes",
       {kInspect},
       inspect_volumes},
      {"volume prune",
       "",
       "",
       "Remove anonymous volumes that no container uses",
       {prune_flags(), kPrune},
       prune_volumes},
  };
  return kAll;
}

}  // namespace panal::cli
