#include "cli/compose/log_follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "base/text.h"
#include "cli/format/values.h"
#include "client/client.h"
#include "compose/plan/labels.h"

namespace panal::compose {

using cli::text_at;

// A restart is a stop followed by a start, and no event announces the start. After a requested stop, the
// command therefore waits this long before it concludes that the project is down.
static constexpr auto kRestartGrace = 3s;

static std::string since_query(WallTime time) {
  const int64_t nanoseconds = time.time_since_epoch().count();
  return fmt::format("&since={}.{:09}", nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000);
}

std::string short_name(const std::string& container, const std::string& project) {
  return container.starts_with(project + "-") ? container.substr(project.size() + 1) : container;
}

void exit_process(const Result<int>& code) {
  set_last_line("");
  const Printing turn;
  if (!code) std::fprintf(stderr, "%s\n", cli::harmless(code.error().message).c_str());
  std::fflush(nullptr);
  std::_Exit(code.value_or(1));
}

bool Followers::is_selected(const std::string& service, int64_t number) const {
  return (!options_.services || options_.services->contains(service)) &&
         (options_.index == 0 || options_.index == number);
}

// Events are replayed from a time before the list was made, so none is missed.
Result<std::vector<Container>> Followers::list_containers() {
  since_ = cli::now();
  if (options_.follows) {
    // A socket proxy may deny this request; the local clock is the fallback.
    if (const auto info = get(api_, "/info"))
      since_ = parse_rfc3339(text_at(*info, {"SystemTime"})).value_or(since_);
  }
  TRY(std::vector<Container> all, containers_of(api_, options_.project));
  std::erase_if(all, [&](const Container& container) {
    return container.is_one_off || !is_selected(container.service, container.number);
  });
  const std::lock_guard lock(mutex_);
  for (const Container& container : all) {
    const bool is_running =
        container.state == "running" || container.state == "restarting" || container.state == "paused";
    track(container.id, container.name, container.service).is_running = options_.follows && is_running;
  }
  return all;
}

Result<> Followers::start_logs(const std::string& query) {
  TRY(const std::vector<Container> all, list_containers());
  const std::lock_guard lock(mutex_);
  for (const Container& container : all) start_reader(container.id, containers_[container.id], query);
  if (options_.follows) std::thread([this] { read_events(); }).detach();
  return {};
}

Result<> Followers::start_attached() {
  TRY(const std::vector<Container> all, list_containers());
  const std::lock_guard lock(mutex_);
  for (const Container& container : all) {
    Followed& followed = containers_[container.id];
    followed.is_expected = !followed.is_running;
    if (followed.is_expected) continue;
    TRY(const Json found, get(api_, "/containers/" + container.id + "/json"));
    followed.cursor = parse_rfc3339(text_at(found, {"State", "StartedAt"})).value_or(since_);
    start_reader(container.id, followed, since_query(followed.cursor));
  }
  std::thread([this] { read_events(); }).detach();
  return {};
}

Followers::Followed& Followers::track(const std::string& id, const std::string& name,
                                      const std::string& service) {
  const auto [entry, is_new] = containers_.try_emplace(id);
  Followed& container = entry->second;
  if (is_new) container.cursor = since_;
  container.name = short_name(name, options_.project);
  container.service = service;
  prefixes_.add(container.name);
  return container;
}

void Followers::start_reader(const std::string& id, Followed& container, const std::string& query) {
  container.has_reader = true;
  std::thread([this, id, query] { read_log(id, query); }).detach();
}

// In follow mode the request always asks for timestamps. They tell the next request where to continue,
// whether or not the daemon ends a log stream when the container restarts.
Result<> Followers::print_log(const std::string& id, const std::string& query) {
  TRY(const Json found, get(api_, "/containers/" + id + "/json"));
  std::unique_lock lock(mutex_);
  Frames frames(containers_[id].name, prefixes_, text_at(found, {"Config", "Tty"}) == "true");
  lock.unlock();
  if (options_.follows) frames.track_timestamps(options_.shows_timestamps);
  const std::string path = "/containers/" + id + "/logs?stdout=1&stderr=1" + query + options_.until +
                           (options_.follows ? "&follow=1" : "") +
                           (options_.follows || options_.shows_timestamps ? "&timestamps=1" : "");
  TRYV(api_.stream("GET", path, "", [&](std::string_view data) {
    frames.take(data);
    return true;
  }));
  lock.lock();
  containers_[id].cursor = std::max(containers_[id].cursor, frames.last_timestamp() + 1ns);
  return {};
}

void Followers::read_log(const std::string& id, std::string query) {
  for (;;) {
    const Result<> printed = print_log(id, query);
    const std::lock_guard lock(mutex_);
    Followed& container = containers_[id];
    const Code code = printed ? Code::kNotFound : printed.error().code;
    if (code == Code::kUnavailable) status_ = printed;
    // The daemon reports a conflict for a container that is being removed.
    if (code != Code::kUnavailable && code != Code::kNotFound && code != Code::kConflict)
      warn(container.name + ": " + printed.error().message);
    if (!std::exchange(container.has_restarted, false)) {
      container.has_reader = false;
      return report_exit(container);
    }
    query = since_query(container.cursor);
  }
}

void Followers::report_exit(Followed& container) {
  if (!container.exit_code) return;
  prefixes_.print_end(container.name, *container.exit_code, false);
  ended_.push_back({container.service, *container.exit_code});
  container.exit_code.reset();
}

void Followers::read_events() {
  const JsonObject filters{{"type", JsonArray{"container"}},
                           {"event", JsonArray{"create", "start", "kill", "die", "stop", "destroy"}},
                           {"label", JsonArray{Json(label::kProject + "=" + options_.project)}}};
  const std::string path = "/events?filters=" + url_encode(dump(filters)) + since_query(since_);
  std::string buffer;
  const Result<> streamed = api_.stream("GET", path, "", [&](std::string_view data) {
    buffer += data;
    size_t at = 0;
    for (size_t end; (end = buffer.find('\n', at)) != buffer.npos; at = end + 1)
      if (const auto event = parse_json(buffer.substr(at, end - at))) on_event(*event);
    buffer.erase(0, at);
    return true;
  });
  const std::lock_guard lock(mutex_);
  status_ = streamed ? Result<>(fail(Code::kUnavailable, "the daemon closed the event stream")) : streamed;
}

bool Followers::restarts_by_policy(const std::string& id, WallTime exited) const {
  const auto found = get(api_, "/containers/" + id + "/json");
  if (!found) return false;
  const auto started = parse_rfc3339(text_at(*found, {"State", "StartedAt"}));
  return text_at(*found, {"State", "Status"}) == "restarting" ||
         (started > exited && cli::number_at(*found, {"RestartCount"}) > 0);
}

void Followers::on_event(const Json& event) {
  const auto attribute = [&](const std::string& name) {
    return text_at(event, {"Actor", "Attributes", name});
  };
  const std::string service = attribute(label::kService);
  if (attribute(label::kOneOff) == "True" || attribute(label::kHash).empty()) return;
  if (!is_selected(service, parse_int(attribute(label::kNumber)).value_or(0))) return;
  const std::string action = text_at(event, {"Action"});
  const std::string id = text_at(event, {"Actor", "ID"});
  const WallTime time{Duration(cli::number_at(event, {"timeNano"}))};
  const bool restarts = action == "die" && restarts_by_policy(id, time);
  const MonoTime grace = std::chrono::steady_clock::now() + kRestartGrace;

  const std::lock_guard lock(mutex_);
  if (action == "start") {
    // A replacement has a temporary name until just before it starts.
    Followed& container = track(id, attribute("name"), service);
    report_exit(container);
    container.is_running = true;
    container.is_expected = false;
    container.was_signalled = false;
    container.has_restarted = container.has_reader;
    if (!container.has_reader) start_reader(id, container, since_query(container.cursor));
    return;
  }
  if (action == "create" && containers_.try_emplace(id, Followed{.cursor = since_}).second)
    containers_[id].is_expected = true;
  const auto known = containers_.find(id);
  if (known == containers_.end()) return;
  Followed& container = known->second;
  if (action == "kill") {
    container.was_signalled = true;
  } else if (action == "die") {
    const int code = static_cast<int>(parse_int(attribute("exitCode")).value_or(0));
    if (restarts) return prefixes_.print_end(container.name, code, true);
    container.is_running = false;
    container.exit_code = code;
    if (container.was_signalled) container.may_restart_until = grace;
    if (!container.has_reader) report_exit(container);
  } else if (action == "stop") {  // A container that waits for its restart stops without a die event.
    container.is_running = false;
    container.may_restart_until = grace;
  } else if (action == "destroy") {
    container.is_running = false;
    container.is_expected = false;
    container.may_restart_until = {};
  }
}

bool Followers::are_drained() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::none_of(
      containers_, [](const auto& entry) { return entry.second.is_running || entry.second.has_reader; });
}

bool Followers::are_done() const {
  const MonoTime now = std::chrono::steady_clock::now();
  const std::lock_guard lock(mutex_);
  return std::ranges::none_of(containers_, [&](const auto& entry) {
    const Followed& container = entry.second;
    return container.is_running || container.has_reader || container.is_expected ||
           now < container.may_restart_until;
  });
}

Result<> Followers::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

std::optional<Ended> Followers::first_end() const {
  const std::lock_guard lock(mutex_);
  return ended_.empty() ? std::nullopt : std::optional(ended_[0]);
}

std::optional<Ended> Followers::first_failure() const {
  const std::lock_guard lock(mutex_);
  const auto there = std::ranges::find_if(ended_, [](const Ended& ended) { return ended.code != 0; });
  return there == ended_.end() ? std::nullopt : std::optional(*there);
}

bool Followers::have_printed_exited() const {
  const auto current = containers_of(api_, options_.project);
  if (!current) return true;
  const std::lock_guard lock(mutex_);
  return std::ranges::none_of(*current, [&](const Container& container) {
    const auto known = containers_.find(container.id);
    if (known == containers_.end() || container.state != "exited") return false;
    return known->second.is_running || known->second.has_reader || known->second.is_expected;
  });
}

}  // namespace panal::compose
