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

Result<int> inspect_containers(Session& s) {
  const std::string query = s.args.on("size") ? "/json?size=1" : "/json";
  return inspect(s, [&](const std::string& name) { return s.engine.get(container_path(name, query)); });
}

Result<int> show_logs(Session& s) {
  const std::string name = s.args.words[0];
  TRY(const Json container, s.engine.get(container_path(name, "/json")));
  std::string query = "/logs?stdout=1&stderr=1";
  for (const char* flag : {"follow", "timestamps", "details"})
    if (s.args.on(flag)) query += "&" + std::string(flag) + "=1";
  TRY(const std::string times, time_query(s.args));
  query += times + "&tail=" + url_encode(s.args.get("tail"));
  const bool is_terminal = text_at(container, {"Config", "Tty"}) == "true";
  Frames frames(!is_terminal);
  TRYV(s.engine.stream("GET", container_path(name, query),
                       [&](std::string_view data) { return frames.take(data); }));
  if (!frames.error().empty()) return fail(Code::kInternal, frames.error());
  return 0;
}

Result<std::string> time_query(const Args& args) {
  std::string out;
  for (const char* flag : {"since", "until"}) {
    const std::string text = args.get(flag);
    if (text.empty()) continue;
    const auto time = parse_timestamp(text, now());
    if (!time)
      return fail(Code::kInvalid, "invalid value for \"" + std::string(flag) +
                                      "\": failed to parse value as time or duration: \"" + text + "\"");
    const int64_t all = time->time_since_epoch().count();
    char number[48];
    std::snprintf(number, sizeof number, "%lld.%09lld", static_cast<long long>(all / 1'000'000'000),
                  static_cast<long long>(all % 1'000'000'000));
    out += "&" + std::string(flag) + "=" + number;
  }
  return out;
}

// Columns are wider than those of lists, as in Docker's.
Result<int> show_top(Session& s) {
  if (s.args.words.empty()) return watch_cluster(s);
  const std::vector<std::string> rest(s.args.words.begin() + 1, s.args.words.end());
  const std::string query = rest.empty() ? "" : "?ps_args=" + url_encode(join(rest, " "));
  TRY(const Json answer, s.engine.get(container_path(s.args.words[0], "/top" + query)));
  std::vector<std::vector<std::string>> rows(1);
  for (const auto& title : array_at(answer, {"Titles"})) rows[0].push_back(str(title));
  for (const auto& process : array_at(answer, {"Processes"})) {
    rows.emplace_back();
    for (const auto& cell : array_at(process, {})) rows.back().push_back(str(cell));
  }
  std::vector<size_t> widths(std::ranges::max(rows, {}, &std::vector<std::string>::size).size(), 20);
  for (const auto& row : rows)
    for (size_t i = 0; i + 1 < row.size(); ++i) widths[i] = std::max(widths[i], screen_width(row[i]) + 3);
  for (const auto& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - std::min(widths[i], screen_width(row[i])), ' ');
    }
    std::puts(harmless(line).c_str());
  }
  return 0;
}

Result<int> show_changes(Session& s) {
  TRY(const Json answer, s.engine.get(container_path(s.args.words[0], "/changes")));
  if (!answer.is_array()) return 0;
  for (const auto& change : answer.get_array()) {
    const int64_t kind = number_at(change, {"Kind"});
    std::printf("%c %s\n",
                kind == 0   ? 'C'
                : kind == 1 ? 'A'
                            : 'D',
                harmless(text_at(change, {"Path"})).c_str());
  }
  return 0;
}

static std::string host_port(const Json& binding) {
  const std::string ip = text_at(binding, {"HostIp"});
  return (ip.contains(':') ? "[" + ip + "]" : ip) + ":" + text_at(binding, {"HostPort"});
}

Result<int> show_ports(Session& s) {
  const std::string name = s.args.words[0];
  TRY(const Json container, s.engine.get(container_path(name, "/json")));
  const JsonObject& ports = object_at(container, {"NetworkSettings", "Ports"});
  if (s.args.words.size() > 1) {
    std::string wanted = s.args.words[1];
    if (!wanted.contains('/')) wanted += "/tcp";
    const Json* found = ports.if_contains(wanted);
    if (!found || !found->is_array() || found->get_array().empty())
      return fail(Code::kNotFound, "Error: No public port '" + s.args.words[1] + "' published for " + name);
    for (const auto& binding : found->get_array()) std::puts(host_port(binding).c_str());
    return 0;
  }
  std::vector<std::string> lines;
  for (const auto& [port, bindings] : ports)
    if (bindings.is_array())
      for (const auto& binding : bindings.get_array())
        lines.push_back(std::string(port) + " -> " + host_port(binding));
  std::ranges::stable_sort(lines, natural_less);
  for (const auto& line : lines) std::puts(line.c_str());
  return 0;
}

}  // namespace panal::cli
