// Implements `container stats`.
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
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/terminal/stdio.h"
#include "client/containers.h"

namespace panal::cli {

namespace {

std::string format_percent(double percent) { return fmt::format("{:.2f}%", percent); }

std::string format_size_pair(int64_t first, int64_t second) {
  return format_size(static_cast<double>(first), /*digits=*/3) + " / " +
         format_size(static_cast<double>(second), /*digits=*/3);
}

JsonObject stats_row(const std::string& requested_name, const client::ContainerStats& stats, bool no_trunc) {
  JsonObject row{
      {"Container", requested_name}, {"ID", no_trunc ? stats.id : short_id(stats.id)}, {"Name", stats.name}};
  // The container has no sample yet, or the daemon sent one without counters.
  if (!stats.has_usage) {
    for (const char* field : {"CPUPerc", "MemPerc", "PIDs"}) row[field] = "--";
    for (const char* field : {"MemUsage", "NetIO", "BlockIO"}) row[field] = "-- / --";
    if (stats.name.empty()) row["Name"] = "--";
    return row;
  }
  const auto used = static_cast<double>(stats.memory_bytes);
  const auto limit = static_cast<double>(stats.memory_limit_bytes);
  row["CPUPerc"] = format_percent(stats.cpu_percent);
  row["MemUsage"] = format_binary_size(used) + " / " + format_binary_size(limit);
  row["MemPerc"] = format_percent(limit > 0 ? used / limit * 100 : 0);
  row["NetIO"] = format_size_pair(stats.received_bytes, stats.sent_bytes);
  row["BlockIO"] = format_size_pair(stats.read_bytes, stats.written_bytes);
  row["PIDs"] = std::to_string(stats.process_count);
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

// Returns the containers that the arguments name. Without arguments, it returns the IDs of the running
// containers, or of all containers with --all.
Result<std::vector<std::string>> select_containers(Session& session) {
  if (!session.args.positional.empty()) return session.args.positional;
  TRY(const auto containers, session.client.containers().list({.all = session.args.get_bool("all")}));
  std::vector<std::string> out;
  for (const auto& container : containers) out.push_back(container.id);
  return out;
}

// Collects the latest sample of each container. A sample takes a second, so each container has its own
// thread.
class StatsCollector {
 public:
  StatsCollector(const client::Client& client, bool one_shot) : client_(client), one_shot_(one_shot) {}

  // Replaces the list of containers to show, and starts a stream for each new one.
  void set_containers(std::vector<std::string> names) {
    const std::lock_guard lock(mutex_);
    containers_ = std::move(names);
    // A thread keeps its stack until it is joined. One whose stream has ended no longer needs the mutex.
    std::erase_if(threads_, [this](const auto& entry) { return !streaming_.contains(entry.first); });
    for (const std::string& name : containers_)
      if (streaming_.insert(name).second) threads_.emplace(name, [this, name] { stream_stats(name); });
    std::erase_if(latest_, [this](const auto& entry) { return !streaming_.contains(entry.first); });
  }

  // Reports whether all streams have ended.
  bool is_done() {
    const std::lock_guard lock(mutex_);
    return streaming_.empty();
  }
  // A container without a sample gets a placeholder row, unless a stream has failed.
  std::vector<JsonObject> rows(bool no_trunc) {
    const std::lock_guard lock(mutex_);
    std::vector<JsonObject> out;
    for (const std::string& name : containers_) {
      const auto sample = latest_.find(name);
      if (sample != latest_.end())
        out.push_back(stats_row(name, sample->second, no_trunc));
      else if (errors_.empty())
        out.push_back(stats_row(name, {}, no_trunc));
    }
    return out;
  }
  std::vector<std::string> errors() const { return errors_; }

 private:
  void stream_stats(const std::string& name) {
    const auto mode = one_shot_ ? client::StatsMode::kOnce : client::StatsMode::kStream;
    const auto result = client_.containers().stats(name, mode, [&](client::ContainerStats sample) {
      const std::lock_guard lock(mutex_);
      latest_[name] = std::move(sample);
    });
    const std::lock_guard lock(mutex_);
    if (!result) errors_.push_back(result.error().message);
    streaming_.erase(name);
  }

  const client::Client& client_;
  const bool one_shot_;
  std::mutex mutex_;  // guards all members below
  std::vector<std::string> containers_;
  std::set<std::string> streaming_;
  std::map<std::string, client::ContainerStats> latest_;
  std::vector<std::string> errors_;
  // This is the last member, so the threads are joined before the others are destroyed.
  std::map<std::string, std::jthread> threads_;
};

// Returns the value, or prints the error and exits at once. Returning the error would wait for the
// collector's threads, which read for as long as the containers run.
template <class T>
T value_or_exit(Result<T> result) {
  if (result) return std::move(*result);
  print_error(result.error().message);
  ::_exit(1);
}

}  // namespace

Result<int> show_stats(Session& session) {
  TRY(auto names, select_containers(session));
  // The client settles the API version once, before the collector's threads send their requests.
  TRYV(session.client.negotiate_version());
  const bool one_shot = session.args.get_bool("no-stream"),
             has_explicit_names = !session.args.positional.empty();
  StatsCollector collector(session.client, one_shot);
  collector.set_containers(std::move(names));
  std::string format = session.args.has("format") ? session.args.get("format")
                                                  : session.config.get_string({stats_list_spec().config_key});
  // Without names, the loop runs until it is interrupted, and adds containers as they appear.
  while (!one_shot && !(has_explicit_names && collector.is_done())) {
    ::usleep(500'000);
    if (!has_explicit_names) {
      collector.set_containers(value_or_exit(select_containers(session)));
    }
    const std::string text = value_or_exit(
        format_list(stats_list_spec(), format, collector.rows(session.args.get_bool("no-trunc"))));
    // The escape sequences redraw in place: H moves the cursor to the top left, K erases the rest of a line,
    // and J erases the rest of the screen.
    std::string screen = "\x1b[H";
    for (const auto& line : split(escape_control_characters(text), '\n')) screen += line + "\x1b[K\n";
    screen.pop_back();
    write_or_exit(1, screen + "\x1b[J");
  }
  // With --no-stream, each thread ends after one sample, and the table is printed once all have ended.
  while (!collector.is_done()) ::usleep(10'000);
  if (one_shot) {
    TRY(const std::string text,
        format_list(stats_list_spec(), format, collector.rows(session.args.get_bool("no-trunc"))));
    std::fputs(text.c_str(), stdout);
  }
  return print_errors(collector.errors());
}

}  // namespace panal::cli
