// Implements the commands that read the state of containers: ls, logs, inspect, top, diff and port.
#include <algorithm>
#include <cstdio>

#include "cli/attach/stream_copier.h"
#include "cli/command/node_flag.h"
#include "cli/container/commands.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/rows.h"
#include "cli/format/table.h"
#include "cli/format/values.h"
#include "cli/history/log_search.h"
#include "cli/options/filters.h"
#include "cli/top/top.h"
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

Result<int> inspect_containers(Session& session) {
  return run_inspect(session, [&](const std::string& name) {
    return session.client.containers().inspect_raw(name, session.args.get_bool("size"));
  });
}

Result<int> show_top(Session& session) {
  const std::span<const std::string> arguments = session.args.positional;
  // Without a container, `top` shows Panal's live view of the swarm.
  if (arguments.empty()) return run_cluster_top(session);
  const std::string ps_args = join(arguments.subspan(1), " ");
  TRY(client::ProcessList processes, session.client.containers().top(arguments[0], ps_args));
  processes.rows.insert(processes.rows.begin(), processes.titles);
  // As in the Docker CLI, these columns are wider than those of other lists.
  const std::string table = format_table(processes.rows, {.min_width = 20});
  std::fputs(escape_control_characters(table).c_str(), stdout);
  return 0;
}

static char change_symbol(client::FileChange::Kind kind) {
  if (kind == client::FileChange::Kind::kModified) return 'C';
  return kind == client::FileChange::Kind::kAdded ? 'A' : 'D';
}

Result<int> show_diff(Session& session) {
  TRY(const auto changes, session.client.containers().changes(session.args.positional[0]));
  for (const client::FileChange& change : changes)
    std::printf("%c %s\n", change_symbol(change.kind), escape_control_characters(change.path).c_str());
  return 0;
}

static std::string format_binding(const client::PortBinding& binding) {
  const std::string& ip = binding.host_ip;
  return (ip.contains(':') ? "[" + ip + "]" : ip) + ":" + binding.host_port;
}

Result<int> show_ports(Session& session) {
  const std::string& name = session.args.positional[0];
  TRY(const client::ContainerDetails container, session.client.containers().inspect(name));
  if (session.args.positional.size() > 1) {
    const std::string& port = session.args.positional[1];
    const auto found = container.ports.find(port.contains('/') ? port : port + "/tcp");
    if (found == container.ports.end() || found->second.empty())
      return fail(Code::kNotFound, "Error: No public port '" + port + "' published for " + name);
    for (const auto& binding : found->second) std::puts(format_binding(binding).c_str());
    return 0;
  }

  std::vector<std::string> lines;
  for (const auto& [port, bindings] : container.ports)
    for (const auto& binding : bindings) lines.push_back(port + " -> " + format_binding(binding));
  std::ranges::stable_sort(lines, natural_less);
  for (const auto& line : lines) std::puts(line.c_str());
  return 0;
}

Result<int> show_logs(Session& session) {
  if (searches_log_history(session.args))
    return search_log_history(session.client, session.args, session.args.positional);
  TRYV(apply_node_flag(session));
  const std::string& name = session.args.positional[0];
  TRY(const client::ContainerDetails container, session.client.containers().inspect(name));
  TRY(const client::LogOptions options, parse_log_flags(session.args));
  // The daemon multiplexes stdout and stderr unless the container has a TTY.
  StreamCopier copier(!container.has_tty);
  const client::BodySink sink = [&](std::string_view data) { return copier.feed(data); };
  TRYV(session.client.containers().logs(name, options, sink));
  if (!copier.error().empty()) return fail(Code::kInternal, copier.error());
  return 0;
}

}  // namespace panal::cli
