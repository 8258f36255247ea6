// Implements the commands that read a container's state: inspect, logs, top, diff and port.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/time.h"
#include "cli/attach/stream_copier.h"
#include "cli/container/commands.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/top/top.h"

namespace panal::cli {

Result<int> inspect_containers(Session& session) {
  const std::string query = session.args.get_bool("size") ? "/json?size=1" : "/json";
  return run_inspect(
      session, [&](const std::string& name) { return session.client.get(container_path(name, query)); });
}

Result<int> show_logs(Session& session) {
  const std::string name = session.args.positional[0];
  TRY(const Json container, session.client.get(container_path(name, "/json")));
  std::string query = "/logs?stdout=1&stderr=1";
  for (const char* flag : {"follow", "timestamps", "details"})
    if (session.args.get_bool(flag)) query += "&" + std::string(flag) + "=1";
  TRY(const std::string time_range, make_time_query(session.args));
  query += time_range + "&tail=" + url_encode(session.args.get("tail"));
  const bool has_tty = string_at(container, {"Config", "Tty"}) == "true";
  StreamCopier copier(!has_tty);
  TRYV(session.client.stream("GET", container_path(name, query),
                             [&](std::string_view data) { return copier.feed(data); }));
  if (!copier.error().empty()) return fail(Code::kInternal, copier.error());
  return 0;
}

Result<std::string> make_time_query(const Args& args) {
  std::string out;
  for (const char* flag : {"since", "until"}) {
    const std::string text = args.get(flag);
    if (text.empty()) continue;
    const auto time = parse_timestamp(text, wall_time_now());
    if (!time)
      return fail(Code::kInvalid, "invalid value for \"" + std::string(flag) +
                                      "\": failed to parse value as time or duration: \"" + text + "\"");
    const int64_t nanoseconds = time->time_since_epoch().count();
    char timestamp[48];
    std::snprintf(timestamp, sizeof timestamp, "%lld.%09lld",
                  static_cast<long long>(nanoseconds / 1'000'000'000),
                  static_cast<long long>(nanoseconds % 1'000'000'000));
    out += "&" + std::string(flag) + "=" + timestamp;
  }
  return out;
}

// As in the Docker CLI, these columns are wider than those of other lists.
Result<int> show_top(Session& session) {
  if (session.args.positional.empty()) return run_cluster_top(session);
  const std::vector<std::string> ps_args(session.args.positional.begin() + 1, session.args.positional.end());
  const std::string query = ps_args.empty() ? "" : "?ps_args=" + url_encode(join(ps_args, " "));
  TRY(const Json response, session.client.get(container_path(session.args.positional[0], "/top" + query)));
  std::vector<std::vector<std::string>> rows(1);
  for (const auto& title : array_at(response, {"Titles"})) rows[0].push_back(str(title));
  for (const auto& process : array_at(response, {"Processes"})) {
    rows.emplace_back();
    for (const auto& cell : array_at(process, {})) rows.back().push_back(str(cell));
  }
  std::vector<size_t> widths(std::ranges::max(rows, {}, &std::vector<std::string>::size).size(), 20);
  for (const auto& row : rows)
    for (size_t i = 0; i + 1 < row.size(); ++i) widths[i] = std::max(widths[i], display_width(row[i]) + 3);
  for (const auto& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - std::min(widths[i], display_width(row[i])), ' ');
    }
    std::puts(escape_control_characters(line).c_str());
  }
  return 0;
}

Result<int> show_diff(Session& session) {
  TRY(const Json response, session.client.get(container_path(session.args.positional[0], "/changes")));
  if (!response.is_array()) return 0;
  for (const auto& change : response.get_array()) {
    const int64_t kind = int_at(change, {"Kind"});
    std::printf("%c %s\n",
                kind == 0   ? 'C'
                : kind == 1 ? 'A'
                            : 'D',
                escape_control_characters(string_at(change, {"Path"})).c_str());
  }
  return 0;
}

static std::string format_host_port(const Json& binding) {
  const std::string ip = string_at(binding, {"HostIp"});
  return (ip.contains(':') ? "[" + ip + "]" : ip) + ":" + string_at(binding, {"HostPort"});
}

Result<int> show_ports(Session& session) {
  const std::string name = session.args.positional[0];
  TRY(const Json container, session.client.get(container_path(name, "/json")));
  const JsonObject& ports = object_at(container, {"NetworkSettings", "Ports"});
  if (session.args.positional.size() > 1) {
    std::string port_key = session.args.positional[1];
    if (!port_key.contains('/')) port_key += "/tcp";
    const Json* found = ports.if_contains(port_key);
    if (!found || !found->is_array() || found->get_array().empty())
      return fail(Code::kNotFound,
                  "Error: No public port '" + session.args.positional[1] + "' published for " + name);
    for (const auto& binding : found->get_array()) std::puts(format_host_port(binding).c_str());
    return 0;
  }
  std::vector<std::string> lines;
  for (const auto& [port, bindings] : ports)
    if (bindings.is_array())
      for (const auto& binding : bindings.get_array())
        lines.push_back(std::string(port) + " -> " + format_host_port(binding));
  std::ranges::stable_sort(lines, natural_less);
  for (const auto& line : lines) std::puts(line.c_str());
  return 0;
}

}  // namespace panal::cli
