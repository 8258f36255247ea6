// stats: what containers use, reckoned from two looks at each.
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

double ratio(double part, double whole) { return whole > 0 ? part / whole * 100 : 0; }

double processor_percent(const Json& now) {
  const auto growth = [&](std::initializer_list<std::string_view> path) {
    const Json* before = find_at(now, {"precpu_stats"});
    const Json* after = find_at(now, {"cpu_stats"});
    return before && after ? static_cast<double>(number_at(*after, path) - number_at(*before, path)) : 0;
  };
  double processors = static_cast<double>(number_at(now, {"cpu_stats", "online_cpus"}));
  if (processors == 0)
    processors = static_cast<double>(array_at(now, {"cpu_stats", "cpu_usage", "percpu_usage"}).size());
  return std::max(0.0,
                  ratio(growth({"cpu_usage", "total_usage"}), growth({"system_cpu_usage"})) * processors);
}

std::string both(double one, double other) { return size_text(one, 3) + " / " + size_text(other, 3); }

JsonObject stats_row(const std::string& typed, const Json& now, bool whole) {
  const std::string id = text_at(now, {"id"}), name = text_at(now, {"name"});
  JsonObject row{{"Container", typed},
                 {"ID", whole ? id : short_id(id)},
                 {"Name", name.starts_with('/') ? name.substr(1) : name}};
  if (!find_at(now, {"cpu_stats"})) {
    for (const char* field : {"CPUPerc", "MemPerc", "PIDs"}) row[field] = "--";
    for (const char* field : {"MemUsage", "NetIO", "BlockIO"}) row[field] = "-- / --";
    if (name.empty()) row["Name"] = "--";
    return row;
  }
  double received = 0, sent = 0, read = 0, written = 0;
  for (const auto& [interface, counts] : object_at(now, {"networks"})) {
    received += static_cast<double>(number_at(counts, {"rx_bytes"}));
    sent += static_cast<double>(number_at(counts, {"tx_bytes"}));
  }
  for (const auto& device : array_at(now, {"blkio_stats", "io_service_bytes_recursive"})) {
    const std::string what = lower(text_at(device, {"op"}));
    (what.starts_with('r') ? read : written) += what.starts_with('r') || what.starts_with('w')
                                                    ? static_cast<double>(number_at(device, {"value"}))
                                                    : 0;
  }
  const double used = memory_used(now),
               limit = static_cast<double>(number_at(now, {"memory_stats", "limit"}));
  row["CPUPerc"] = fmt::format("{:.2f}%", processor_percent(now));
  row["MemUsage"] = memory_text(used) + " / " + memory_text(limit);
  row["MemPerc"] = fmt::format("{:.2f}%", ratio(used, limit));
  row["NetIO"] = both(received, sent);
  row["BlockIO"] = both(read, written);
  row["PIDs"] = std::to_string(number_at(now, {"pids_stats", "current"}));
  return row;
}

const ListForm& stats_form() {
  static const ListForm kForm{.setting = "statsFormat",
                              .type = "*container.statsContext",
                              .columns = {{"CONTAINER ID", "ID"},
                                          {"NAME", "Name"},
                                          {"CPU %", "CPUPerc"},
                                          {"MEM USAGE / LIMIT", "MemUsage"},
                                          {"MEM %", "MemPerc"},
                                          {"NET I/O", "NetIO"},
                                          {"BLOCK I/O", "BlockIO"},
                                          {"PIDS", "PIDs"}},
                              .more = {{"CONTAINER", "Container"}}};
  return kForm;
}

Result<std::vector<std::string>> wanted_names(Session& s) {
  if (!s.args.words.empty()) return s.args.words;
  TRY(const Json all, s.engine.get(std::string("/containers/json?all=") + (s.args.on("all") ? "1" : "0")));
  std::vector<std::string> out;
  for (const auto& container : array_at(all, {})) out.push_back(text_at(container, {"Id"}));
  return out;
}

/// Looks at every container at once, each by a thread of its own, since a look takes a second.
class Watch {
 public:
  Watch(const Engine& engine, bool once) : engine_(engine), once_(once) {}
  ~Watch() {
    for (auto& thread : threads_) thread.join();
  }

  /// From now on these.
  void show(std::vector<std::string> names) {
    const std::lock_guard lock(mutex_);
    shown_ = std::move(names);
    for (const std::string& name : shown_)
      if (followed_.insert(name).second)
        threads_.emplace_back([this, engine = engine_, name] { follow(engine, name); });
  }
  bool is_done() {
    const std::lock_guard lock(mutex_);
    return followed_.empty();
  }
  std::vector<JsonObject> rows(bool whole) {
    const std::lock_guard lock(mutex_);
    std::vector<JsonObject> out;
    for (const std::string& name : shown_)
      if (errors_.empty() || !latest_[name].is_null()) out.push_back(stats_row(name, latest_[name], whole));
    return out;
  }
  std::vector<std::string> errors() const { return errors_; }

 private:
  void follow(Engine engine, const std::string& name) {
    std::string rest;
    const Sink sink = [&](std::string_view data) {
      rest += data;
      for (size_t end; (end = rest.find('\n')) != rest.npos; rest.erase(0, end + 1))
        keep(name, rest.substr(0, end));
      return true;
    };
    const auto done =
        engine.stream("GET", container_path(name, once_ ? "/stats?stream=0" : "/stats?stream=1"), sink);
    if (!rest.empty()) keep(name, rest);
    const std::lock_guard lock(mutex_);
    if (!done) errors_.push_back(done.error().message);
    followed_.erase(name);
  }
  void keep(const std::string& name, const std::string& line) {
    auto json = parse_json(line);
    const std::lock_guard lock(mutex_);
    if (json && json->is_object()) latest_[name] = std::move(*json);
  }

  const Engine& engine_;
  const bool once_;
  std::mutex mutex_;  // over all below
  std::vector<std::string> shown_;
  std::set<std::string> followed_;
  std::map<std::string, Json> latest_;
  std::vector<std::string> errors_;
  std::vector<std::thread> threads_;
};

// Returning an error would wait for the threads of Watch, which read for as long as the containers run.
template <class T>
T value_or_exit(Result<T> result) {
  if (result) return std::move(*result);
  complain(result.error().message);
  ::_exit(1);
}

}  // namespace

double memory_used(const Json& now) {
  const int64_t usage = number_at(now, {"memory_stats", "usage"});
  for (const char* field : {"total_inactive_file", "inactive_file"}) {
    const int64_t idle = number_at(now, {"memory_stats", "stats", field});
    if (find_at(now, {"memory_stats", "stats", field}) && idle < usage)
      return static_cast<double>(usage - idle);
  }
  return static_cast<double>(usage);
}

Result<int> show_stats(Session& s) {
  TRY(auto names, wanted_names(s));
  TRYV(s.engine.settle_version());
  const bool once = s.args.on("no-stream"), are_named = !s.args.words.empty();
  Watch watch(s.engine, once);
  watch.show(std::move(names));
  std::string format = s.args.has("format") ? s.args.get("format") : s.config.text({stats_form().setting});
  while (!once && !(are_named && watch.is_done())) {
    ::usleep(500'000);
    if (!are_named) {
      watch.show(value_or_exit(wanted_names(s)));
    }
    const std::string text =
        value_or_exit(list_text(stats_form(), format, watch.rows(s.args.on("no-trunc"))));
    std::string screen = "\x1b[H";
    for (const auto& line : split(harmless(text), '\n')) screen += line + "\x1b[K\n";
    screen.pop_back();
    write_or_exit(1, screen + "\x1b[J");
  }
  while (!watch.is_done()) ::usleep(10'000);
  if (once) {
    TRY(const std::string text, list_text(stats_form(), format, watch.rows(s.args.on("no-trunc"))));
    std::fputs(text.c_str(), stdout);
  }
  std::fflush(stdout);
  for (const auto& error : watch.errors()) complain(error);
  return watch.errors().empty() ? 0 : 1;
}

}  // namespace panal::cli
