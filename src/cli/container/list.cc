// Implements `container ls`.
#include "cli/format/list.h"
#include "cli/container/commands.h"
#include "cli/format/container_row.h"
#include "cli/options/filters.h"
#include "client/containers.h"

namespace panal::cli {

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
  const Args& args = session.args;
  const ListSpec list_spec = container_list_spec(args.get_bool("size"));
  if (args.get_bool("quiet") && args.has("format"))
    print_error("WARNING: Ignoring custom format, because both --format and --quiet are set.");

  // Computing sizes is slow, so the client requests them only if the output shows them.
  const bool format_uses_size =
      !args.get_bool("quiet") && resolve_list_format(session, list_spec).contains(".Size");
  const int64_t limit = args.get_optional_int("last").value_or(args.get_bool("latest") ? 1 : 0);
  const client::ContainerListOptions options{.all = args.get_bool("all") || limit > 0,
                                             .limit = limit,
                                             .with_sizes = args.get_bool("size") || format_uses_size,
                                             .filters = parse_filter_flags(args)};
  TRY(const auto containers, session.client.containers().list(options));
  std::vector<JsonObject> rows;
  for (const auto& container : containers)
    rows.push_back(container_row(container, args.get_bool("no-trunc")));
  return print_list(session, list_spec, rows);
}

}  // namespace panal::cli
