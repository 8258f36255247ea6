// Implements the `volume` commands.
#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/rows.h"
#include "cli/options/filters.h"
#include "cli/options/key_values.h"
#include "cli/system/prune.h"
#include "client/cluster_volumes.h"
#include "client/volumes.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as dangling=true or name=data"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only names"},
};
constexpr Flag kCreateFlags[] = {
    {"driver", 'd', FlagType::kString,
     "Volume driver: local, panal (follows its service between nodes) or a plugin", "local"},
    {"label", 0, FlagType::kStringList, "Add a label to the volume (KEY=VALUE)"},
    {"name", 0, FlagType::kString, "Name of the volume, as an alternative to the VOLUME argument"},
    {"opt", 'o', FlagType::kStringList, "Set a volume driver option (KEY=VALUE), such as type=nfs"},
};
constexpr Flag kRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Do not fail if a volume does not exist"},
    {"purge", 0, FlagType::kBool,
     "Delete a cluster volume's data now instead of after seven days, also if it is already removed"},
};
constexpr Flag kPruneFlags[] = {{"all", 'a', FlagType::kBool, "Also remove unused named volumes"}};

Result<int> list_volumes(Session& session) {
  TRY(const auto volumes, session.client.volumes().list(parse_filter_flags(session.args)));
  std::vector<JsonObject> rows;
  std::ranges::transform(volumes, std::back_inserter(rows), volume_row);
  sort_rows(rows);
  const ListSpec list_spec{.config_key = "volumesFormat",
                           .go_type = "*formatter.volumeContext",
                           .columns = {{"DRIVER", "Driver"}, {"VOLUME NAME", "Name"}},
                           .extra_columns = {{"SCOPE", "Scope"},
                                             {"MOUNTPOINT", "Mountpoint"},
                                             {"LINKS", "Links"},
                                             {"SIZE", "Size"},
                                             {"GROUP", "Group"},
                                             {"AVAILABILITY", "Availability"},
                                             {"STATUS", "Status"}},
                           .quiet_field = "Name",
                           .raw_template = "name: {{.Name}}\ndriver: {{.Driver}}\n"};
  return print_list(session, list_spec, rows);
}

Result<int> create_volume(Session& session) {
  if (!session.args.positional.empty() && !session.args.get("name").empty())
    return fail(
        Code::kInvalid,
        "conflicting options: specify the volume name either with --name or as an argument, not both");
  JsonObject request{
      {"Name", session.args.positional.empty() ? session.args.get("name") : session.args.positional[0]},
      {"Driver", session.args.get("driver")}};
  TRY(request["DriverOpts"], collect_key_values(session.args, "opt"));
  TRY(request["Labels"], collect_key_values(session.args, "label"));
  TRY(const client::VolumeSummary created, session.client.volumes().create(request));
  std::puts(created.name.c_str());
  return 0;
}

Result<int> remove_volumes(Session& session) {
  return for_each_argument(session, [&](const std::string& name) {
    const bool force = session.args.get_bool("force");
    if (session.args.get_bool("purge")) return client::ClusterVolumeApi(session.client).purge(name, force);
    return session.client.volumes().remove(name, force);
  });
}

Result<int> inspect_volumes(Session& session) {
  return run_inspect(
      session, [&](const std::string& name) { return session.client.volumes().inspect_raw(name); },
      RawFallback::kNo);
}

}  // namespace

CommandTable volume_commands() {
  static const Command kCommands[] = {
      {"volume ls", "volume list", "", "List volumes", {kListFlags}, list_volumes},
      {"volume create", "", "[VOLUME]", "Create a volume", {kCreateFlags}, create_volume},
      {"volume rm", "volume remove", "VOLUME [VOLUME...]", "Remove volumes", {kRemoveFlags}, remove_volumes},
      {"volume inspect",
       "",
       "VOLUME [VOLUME...]",
       "Show the configuration and mount point of volumes",
       {kJsonInspectFlags},
       inspect_volumes},
      {"volume prune",
       "",
       "",
       "Remove anonymous volumes that no container uses",
       {prune_flags(), kPruneFlags},
       prune_volumes},
  };
  return kCommands;
}

}  // namespace panal::cli
