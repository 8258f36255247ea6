// Implements `container stats`. Each sample contains the previous CPU counters, from which the client
// computes the CPU usage.
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "cli/container/commands.h"
#include "cli/container/memory.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

namespace {

double percent(double part, double total) { return total > 0 ? part / total * 100 : 0; }

double cpu_percent(const Json& stats) {
  const auto delta = [&](std::initializer_list<std::string_view> path) {
    const Json* before = find_at(stats, {"precpu_stats"});
    const Json* after = find_at(stats, {"cpu_stats"});
    return before && after ? static_cast<double>(int_at(*after, path) - int_at(*before, path)) : 0;
  };
  double cpu_count = static_cast<double>(int_at(stats, {"cpu_stats", "online_cpus"}));
  if (cpu_count == 0)
    cpu_count = static_cast<double>(array_at(stats, {"cpu_stats", "cpu_usage", "percpu_usage"}).size());
  return std::max(0.0, percent(delta({"cpu_usage", "total_usage"}), delta({"system_cpu_usage"})) * cpu_count);
}

std::string format_size_pair(double first, double second) {
  return format_size(first, 3) + " / " + format_size(second, 3);
}

JsonObject stats_row(const std::string& requested_name, const Json& stats, bool no_trunc) {
  const std::string id = string_at(stats, {"id"}), name = string_at(stats, {"name"});
  JsonObject row{{"Container", requested_name},
                 {"ID", no_trunc ? id : short_id(id)},
                 {"Name", name.starts_with('/') ? name.substr(1) : name}};
  if (!find_at(stats, {"cpu_stats"})) {
    for (const char* field : {"CPUPerc", "MemPerc", "PIDs"}) row[field] = "--";
    for (const char* field : {"MemUsage", "NetIO", "BlockIO"}) row[field] = "-- / --";
    if (name.empty()) row["Name"] = "--";
    return row;
  }
  double received = 0, sent = 0, read = 0, written = 0;
  for (const auto& [interface, counts] : object_at(stats, {"networks"})) {
    received += static_cast<double>(int_at(counts, {"rx_bytes"}));
    sent += static_cast<double>(int_at(counts, {"tx_bytes"}));
  }
  for (const auto& device : array_at(stats, {"blkio_stats", "io_service_bytes_recursive"})) {
    const std::string operation = lower(string_at(device, {"op"}));
    (operation.starts_with('r') ? read : written) += operation.starts_with('r') || operation.starts_with('w')
                                                         ? static_cast<double>(int_at(device, {"value"}))
                                                         : 0;
  }
  const double used = memory_usage_bytes(stats),
               limit = static_cast<double>(int_at(stats, {"memory_stats", "limit"}));
  row["CPUPerc"] = fmt::format("{:.2f}%", cpu_percent(stats));
  row["MemUsage"] = format_binary_size(used) + " / " + format_binary_size(limit);
  row["MemPerc"] = fmt::format("{:.2f}%", percent(used, limit));
  row["NetIO"] = format_size_pair(received, sent);
  row["BlockIO"] = format_size_pair(read, written);
  row["PIDs"] = std::to_string(int_at(stats, {"pids_stats", "current"}));
  return row;
}

const ListSpec& stats_list_spec() {
  static const ListSpec kListSpec{.config_key = "statsFormat",
                                  .go_type = "*container.statsContext",
                                  .columns = {{"CONTAINER ID", "ID"},
                                              {"NAME", "Name"},
                                              {"CPU %", "CPUPerc"},
                                              {"MEM USAGE / LIMIT", "MemUsage"},
                                              {"MEM %", "MemPerc"},
                                              {"NET I/O", "NetIO"},
                                              {"BLOCK I/O", "BlockIO"},
                                              {"PIDS", "PIDs"}},
                                  .extra_columns = {{"CONTAINER", "Container"}}};
  return kListSpec;
}

Result<std::vector<std::string>> select_containers(Session& session) {
  if (!session.args.positional.empty()) return session.args.positional;
  TRY(const Json containers,
      session.client.get(std::string("/containers/json?all=") + (session.args.get_bool("all") ? "1" : "0")));
  std::vector<std::string> out;
  for (const auto& container : array_at(containers, {})) out.push_back(string_at(container, {"Id"}));
  return out;
}

// Collects the latest sample of each container. A sample takes a second, so each container has its own
// thread.
class StatsCollector {
 public:
  StatsCollector(const Client& client, bool one_shot) : client_(client), one_shot_(one_shot) {}
  ~StatsCollector() {
    for (auto& thread : threads_) thread.join();
  }

  // Replaces the list of containers to show, and starts a stream for each new one.
  void set_containers(std::vector<std::string> names) {
    const std::lock_guard lock(mutex_);
    containers_ = std::move(names);
    for (const std::string& name : containers_)
      if (streaming_.insert(name).second)
        threads_.emplace_back([this, client = client_, name] { stream_stats(client, name); });
  }
  bool is_done() {
    const std::lock_guard lock(mutex_);
    return streaming_.empty();
  }
  std::vector<JsonObject> rows(bool no_trunc) {
    const std::lock_guard lock(mutex_);
    std::vector<JsonObject> out;
    for (const std::string& name : containers_)
      if (errors_.empty() || !latest_[name].is_null())
        out.push_back(stats_row(name, latest_[name], no_trunc));
    return out;
  }
  std::vector<std::string> errors() const { return errors_; }

 private:
  void stream_stats(Client client, const std::string& name) {
    std::string buffer;
    const BodySink sink = [&](std::string_view data) {
      buffer += data;
      for (size_t end; (end = buffer.find('\n')) != buffer.npos; buffer.erase(0, end + 1))
        store_sample(name, buffer.substr(0, end));
      return true;
    };
    const auto result =
        client.stream("GET", container_path(name, one_shot_ ? "/stats?stream=0" : "/stats?stream=1"), sink);
    if (!buffer.empty()) store_sample(name, buffer);
    const std::lock_guard lock(mutex_);
    if (!result) errors_.push_back(result.error().message);
    streaming_.erase(name);
  }
  void store_sample(const std::string& name, const std::string& line) {
    auto json = parse_json(line);
    const std::lock_guard lock(mutex_);
    if (json && json->is_object()) latest_[name] = std::move(*json);
  }

  const Client& client_;
  const bool one_shot_;
  std::mutex mutex_;  // guards all members below
  std::vector<std::string> containers_;
  std::set<std::string> streaming_;
  std::map<std::string, Json> latest_;
  std::vector<std::string> errors_;
  std::vector<std::thread> threads_;
};

// Returning an error would wait for the collector's threads, which read for as long as the containers run.
template <class T>
T value_or_exit(Result<T> result) {
  if (result) return std::move(*result);
  print_error(result.error().message);
  ::_exit(1);
}

}  // namespace

double memory_usage_bytes(const Json& stats) {
  const int64_t usage = int_at(stats, {"memory_stats", "usage"});
  for (const char* field : {"total_inactive_file", "inactive_file"}) {
    const int64_t inactive = int_at(stats, {"memory_stats", "stats", field});
    if (find_at(stats, {"memory_stats", "stats", field}) && inactive < usage)
      return static_cast<double>(usage - inactive);
  }
  return static_cast<double>(usage);
}

Result<int> show_stats(Session& session) {
  TRY(auto names, select_containers(session));
  TRYV(session.client.negotiate_version());
  const bool one_shot = session.args.get_bool("no-stream"),
             has_explicit_names = !session.args.positional.empty();
  StatsCollector collector(session.client, one_shot);
  collector.set_containers(std::move(names));
  std::string format = session.args.has("format") ? session.args.get("format")
                                                  : session.config.get_string({stats_list_spec().config_key});
  while (!one_shot && !(has_explicit_names && collector.is_done())) {
    ::usleep(500'000);
    if (!has_explicit_names) {
      collector.set_containers(value_or_exit(select_containers(session)));
    }
    const std::string text = value_or_exit(
        format_list(stats_list_spec(), format, collector.rows(session.args.get_bool("no-trunc"))));
    std::string screen = "\x1b[H";
    for (const auto& line : split(escape_control_characters(text), '\n')) screen += line + "\x1b[K\n";
    screen.pop_back();
    write_or_exit(1, screen + "\x1b[J");
  }
  while (!collector.is_done()) ::usleep(10'000);
  if (one_shot) {
    TRY(const std::string text,
        format_list(stats_list_spec(), format, collector.rows(session.args.get_bool("no-trunc"))));
    std::fputs(text.c_str(), stdout);
  }
  std::fflush(stdout);
  for (const auto& error : collector.errors()) print_error(error);
  return collector.errors().empty() ? 0 : 1;
}

}  // namespace panal::cli
