#include "agent/http_ingress/haproxy_output.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr size_t kMaxAlertBytes = 300;

static std::string printable_line(std::string_view text) {
  std::string line(trim(text.substr(0, std::min(text.find('\n'), kMaxAlertBytes))));
  std::ranges::replace_if(line, [](char c) { return c < ' ' || c > '~'; }, '?');
  return line;
}

static std::unexpected<Error> unexpected_output(const std::string& text) {
  return fail(Code::kInternal, "unexpected response from haproxy: " + printable_line(text));
}

// The lines look like "1 master 5 [failed: 0] 0d00h02m07s 2.6.12" and "8 worker 0 0d00h00m03s 2.6.12".
Result<ProxyProcesses> parse_proxy_processes(const std::string& text) {
  ProxyProcesses processes;
  bool has_master = false;
  bool lists_old_workers = false;
  for (const std::string& line : split(text, '\n')) {
    if (line.starts_with('#')) lists_old_workers = line.starts_with("# old workers");
    std::vector<std::string> words = split(line, ' ');
    std::erase(words, "");
    if (words.size() < 5) continue;

    const int pid = static_cast<int>(parse_int(words[0]).value_or(0));
    if (words[1] == "worker" && lists_old_workers) {
      processes.old_workers.insert(pid);
      processes.old_worker_reloads.push_back(parse_int(words[2]).value_or(0));
    }
    if (words[1] == "worker" && !lists_old_workers) processes.worker = pid;
    if (words[1] != "master") continue;
    const auto reloads = parse_int(words[2]);
    const auto failed = parse_int(words[4].substr(0, words[4].find(']')));
    if (!reloads || !failed) return unexpected_output(line);
    processes.reloads = *reloads;
    processes.failed_reloads = *failed;
    has_master = true;
  }
  if (!has_master) return unexpected_output(text);
  return processes;
}

int max_worker_reloads(const ProxyProcesses& processes) {
  std::vector<int64_t> reloads = processes.old_worker_reloads;
  if (reloads.size() < kMaxOldWorkers) return 0;
  std::ranges::sort(reloads);
  // The reload retires the current worker, too, and adds one to each count before it applies the limit.
  const int64_t oldest_kept = reloads[kMaxOldWorkers - 2];
  return static_cast<int>(std::clamp<int64_t>(oldest_kept, 0, INT32_MAX - 1)) + 1;
}

RequestCounts& RequestCounts::operator+=(const RequestCounts& other) {
  requests += other.requests;
  client_errors += other.client_errors;
  server_errors += other.server_errors;
  return *this;
}

// The positions of the columns are part of HAProxy's stable interface. No earlier column is ever quoted in a
// configuration without health checks.
namespace stat_column {
constexpr size_t kBackend = 0, kServer = 1, kActive = 4, kStatus = 17, k4xx = 42, k5xx = 43, kRequests = 48,
                 kResponseTime = 60;
}  // namespace stat_column

Result<std::vector<ProxyStat>> parse_proxy_stats(const std::string& text) {
  if (!text.starts_with("# pxname,svname,")) return unexpected_output(text);
  std::vector<ProxyStat> stats;
  for (const std::string& line : split(text, '\n')) {
    if (line.empty() || line.starts_with('#')) continue;
    const std::vector<std::string> columns = split(line, ',');
    if (columns.size() <= stat_column::kResponseTime) return unexpected_output(line);
    const auto number = [&](size_t column) {
      return static_cast<uint64_t>(std::max<int64_t>(parse_int(columns[column]).value_or(0), 0));
    };
    // The row "BACKEND" has a backend's totals. A disabled server has the status "MAINT".
    const std::string& server = columns[stat_column::kServer];
    stats.push_back(
        {.backend = columns[stat_column::kBackend],
         .server = server == "BACKEND" ? "" : server,
         .is_disabled = columns[stat_column::kStatus].starts_with("MAINT"),
         .active_requests = number(stat_column::kActive),
         .counts = {number(stat_column::kRequests), number(stat_column::k4xx), number(stat_column::k5xx)},
         .response_time_ms = number(stat_column::kResponseTime)});
  }
  return stats;
}

// An alert looks like "[ALERT]    (7) : config : parsing [FILE:LINE] : CAUSE".
std::string first_proxy_alert(const std::string& output) {
  const size_t alert = output.find("[ALERT]");
  std::string_view line = std::string_view(output).substr(alert == std::string::npos ? 0 : alert);
  line = line.substr(0, line.find('\n'));
  for (const std::string_view separator : {") : ", "config : ", "] : "})
    if (const size_t at = line.find(separator); at != std::string_view::npos)
      line.remove_prefix(at + separator.size());
  return printable_line(line);
}

}  // namespace panal
