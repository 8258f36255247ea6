#include "cli/compose/operations/log_follower.h"

#include <algorithm>
#include <thread>

#include "base/terminal_text.h"
#include "base/text.h"
#include "cli/format/values.h"
#include "client/system.h"
#include "compose/plan/labels.h"

namespace panal::compose {

// A restart is a stop followed by a start, and no event announces the start. After a requested stop, the
// command therefore waits this long before it concludes that the project is down.
static constexpr auto kRestartGrace = 3s;

// Removes the project prefix, so that "shop-web-1" becomes "web-1". A custom `container_name` is unchanged.
static std::string short_name(const std::string& container, const std::string& project) {
  return container.starts_with(project + "-") ? container.substr(project.size() + 1) : container;
}

void exit_process(const Result<int>& code) {
  set_status_line("");
  const OutputLock output_lock;
  if (!code) std::fprintf(stderr, "%s\n", escape_control_characters(code.error().message).c_str());
  std::fflush(nullptr);
  std::_Exit(code.value_or(1));
}

bool LogFollower::is_selected(const std::string& service, int64_t number) const {
  return (!options_.services || options_.services->contains(service)) &&
         (options_.index == 0 || options_.index == number);
}

bool LogFollower::is_awaited(const TrackedContainer& container) const {
  return !options_.awaited || options_.awaited->contains(container.service);
}

// Lists and tracks the selected containers. It sets `since_` first, and read_events() replays the events from
// that time, so no change after the listing is missed.
Result<std::vector<ProjectContainer>> LogFollower::list_containers() {
  since_ = cli::wall_time_now();
  if (options_.follow) {
    // A socket proxy may deny this request; the local clock is the fallback.
    if (const auto info = ctx_.client.system().info())
      since_ = parse_rfc3339(string_at(*info, {"SystemTime"})).value_or(since_);
  }
  TRY(std::vector<ProjectContainer> containers, list_project_containers(ctx_, options_.project));
  std::erase_if(containers, [&](const ProjectContainer& container) {
    return container.is_one_off || !is_selected(container.service, container.number);
  });
  const std::lock_guard lock(mutex_);
  for (const ProjectContainer& container : containers)
    track(container.id, container.name, container.service).is_running =
        options_.follow && container.is_active();
  return containers;
}

Result<> LogFollower::start_logs(const LogStart& start) {
  TRY(const std::vector<ProjectContainer> containers, list_containers());
  const std::lock_guard lock(mutex_);
  if (containers.size() > 1) merger_.emplace(printer_, containers.size());
  for (size_t i = 0; i < containers.size(); ++i)
    start_reader(containers[i].id, containers_[containers[i].id], start,
                 merger_ ? std::optional(i) : std::nullopt);
  if (options_.follow) std::thread([this] { read_events(); }).detach();
  return {};
}

Result<> LogFollower::start_attached() {
  TRY(const std::vector<ProjectContainer> containers, list_containers());
  const std::lock_guard lock(mutex_);
  std::vector<std::string> shown;
  for (const ProjectContainer& container : containers)
    if (!options_.muted.contains(container.service)) shown.push_back(containers_[container.id].name);
  if (!shown.empty()) print_line("Attaching to " + join(shown, ", "));
  for (const ProjectContainer& container : containers) {
    TrackedContainer& tracked = containers_[container.id];
    tracked.is_expected = !tracked.is_running;
    if (tracked.is_expected) continue;
    TRY(const client::ContainerDetails details, ctx_.client.containers().inspect(container.id));
    tracked.cursor = details.started.value_or(since_);
    start_reader(container.id, tracked, {.since = tracked.cursor});
  }
  std::thread([this] { read_events(); }).detach();
  return {};
}

// Returns the container's entry with its current name and service, and registers the name with the printer. A
// new entry's log starts at `since_`.
LogFollower::TrackedContainer& LogFollower::track(const std::string& id, const std::string& name,
                                                  const std::string& service) {
  const auto [entry, is_new] = containers_.try_emplace(id);
  TrackedContainer& container = entry->second;
  if (is_new) container.cursor = since_;
  container.name = short_name(name, options_.project);
  container.service = service;
  if (!options_.muted.contains(service)) printer_.add(container.name);
  return container;
}

void LogFollower::start_reader(const std::string& id, TrackedContainer& container, const LogStart& start,
                               std::optional<size_t> merged_log) {
  if (options_.muted.contains(container.service)) return;
  container.has_reader = true;
  std::thread([this, id, start, merged_log] { read_log(id, start, merged_log); }).detach();
}

// Prints a container's log until the daemon ends the stream, and returns the time of its last line, if it
// has one. With `merged_log`, it passes only the stored lines to the merger. In follow mode, the request
// always includes timestamps. They determine where the next request continues, whether or not the daemon ends
// a log stream when the container restarts.
Result<WallTime> LogFollower::print_log(const std::string& id, const LogStart& start,
                                        std::optional<size_t> merged_log) {
  TRY(const client::ContainerDetails details, ctx_.client.containers().inspect(id));
  std::unique_lock lock(mutex_);
  LogDecoder decoder(containers_[id].name, printer_, details.has_tty);
  lock.unlock();
  const bool needs_times = options_.follow || merged_log;
  if (needs_times) decoder.track_timestamps(options_.show_timestamps);
  if (merged_log) decoder.merge_into(*merger_, *merged_log);
  const client::LogOptions request{.follow = options_.follow && !merged_log,
                                   .timestamps = needs_times || options_.show_timestamps,
                                   .tail = start.tail,
                                   .range = {start.since, options_.until}};
  TRYV(ctx_.client.containers().logs(id, request, [&](std::string_view data) {
    decoder.feed(data);
    return true;
  }));
  lock.lock();
  // The next request starts just after the last line, so that no line is printed twice.
  containers_[id].cursor = std::max(containers_[id].cursor, decoder.last_timestamp() + 1ns);
  return decoder.last_timestamp();
}

// Runs on the container's reader thread. It reads the log again if the container has restarted meanwhile.
void LogFollower::read_log(const std::string& id, LogStart start, std::optional<size_t> merged_log) {
  for (;;) {
    const Result<WallTime> printed = print_log(id, start, merged_log);
    if (merged_log) {
      merger_->finish(*std::exchange(merged_log, std::nullopt));
      if (printed && *printed != WallTime{}) start = {.since = *printed + 1ns};
      if (printed && options_.follow) continue;
    }
    const std::lock_guard lock(mutex_);
    TrackedContainer& container = containers_[id];
    // Success is mapped to kNotFound, because neither needs a report.
    const Code code = printed ? Code::kNotFound : printed.error().code;
    if (code == Code::kUnavailable) status_ = fail(printed.error());
    // The daemon reports a conflict for a container that is being removed.
    if (code != Code::kUnavailable && code != Code::kNotFound && code != Code::kConflict)
      warn(container.name + ": " + printed.error().message);
    if (!std::exchange(container.has_restarted, false)) {
      container.has_reader = false;
      return report_exit(container);
    }
    start = {.since = container.cursor};
  }
}

void LogFollower::print_exit(const TrackedContainer& container, int code, bool is_restarting) {
  if (!options_.muted.contains(container.service)) printer_.print_exit(container.name, code, is_restarting);
}

// Prints and records the container's exit, if it has one that is not reported yet.
void LogFollower::report_exit(TrackedContainer& container) {
  if (!container.exit_code) return;
  print_exit(container, *container.exit_code, /*is_restarting=*/false);
  if (is_awaited(container)) exits_.push_back({container.service, *container.exit_code});
  container.exit_code.reset();
}

void LogFollower::read_events() {
  client::Filters filters = project_filter(options_.project).add("type", "container");
  for (const char* action : {"create", "start", "kill", "die", "stop", "destroy"})
    filters.add("event", action);
  const Result<> streamed =
      ctx_.client.system().events({.since = since_}, filters, [this](const Json& event) {
        on_event(event);
        return true;
      });
  const std::lock_guard lock(mutex_);
  status_ = streamed ? Result<>(fail(Code::kUnavailable, "the daemon closed the event stream")) : streamed;
}

// Whether the restart policy is about to restart the container, or has already done so since `exited`.
bool LogFollower::restarts_by_policy(const std::string& id, WallTime exited) const {
  const auto container = ctx_.client.containers().inspect(id);
  return container &&
         (container->status == "restarting" || (container->started > exited && container->restart_count > 0));
}

// Updates the tracked state of the event's container, and starts a log reader when the container starts.
void LogFollower::on_event(const Json& event) {
  const auto attribute = [&](const std::string& name) {
    return string_at(event, {"Actor", "Attributes", name});
  };
  const std::string service = attribute(label::kService);
  // A container without a config hash has only inherited the project label from its image.
  if (attribute(label::kOneOff) == "True" || attribute(label::kConfigHash).empty()) return;
  if (!is_selected(service, parse_int(attribute(label::kContainerNumber)).value_or(0))) return;
  const std::string action = string_at(event, {"Action"});
  const std::string id = string_at(event, {"Actor", "ID"});
  const WallTime time{Duration(int_at(event, {"timeNano"}))};
  const bool restarts = action == "die" && restarts_by_policy(id, time);
  const MonoTime grace = std::chrono::steady_clock::now() + kRestartGrace;

  const std::lock_guard lock(mutex_);
  if (action == "start") {
    // A replacement has a temporary name until just before it starts.
    TrackedContainer& container = track(id, attribute("name"), service);
    // The exit of the previous run may still be unreported, because it waits for the reader.
    report_exit(container);
    container.is_running = true;
    container.is_expected = false;
    container.was_signalled = false;
    // A reader that is still active requests the log again when its stream ends, so no second one starts.
    container.has_restarted = container.has_reader;
    if (!container.has_reader) start_reader(id, container, {.since = container.cursor});
    return;
  }
  // A new container counts as expected, so that the command does not end before it starts.
  if (action == "create" &&
      containers_.try_emplace(id, TrackedContainer{.service = service, .cursor = since_}).second)
    containers_[id].is_expected = true;
  const auto entry = containers_.find(id);
  if (entry == containers_.end()) return;
  TrackedContainer& container = entry->second;
  if (action == "kill") {
    container.was_signalled = true;
  } else if (action == "die") {
    const int code = static_cast<int>(parse_int(attribute("exitCode")).value_or(0));
    // A container that its policy restarts stays tracked as running, and its exit is only printed.
    if (restarts) return print_exit(container, code, /*is_restarting=*/true);
    container.is_running = false;
    container.exit_code = code;
    // An exit after a signal may be the first half of a restart; see kRestartGrace.
    if (container.was_signalled) container.may_restart_until = grace;
    // An active reader reports the exit itself, after the last log line.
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

bool LogFollower::is_drained() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::none_of(containers_, [&](const auto& entry) {
    return is_awaited(entry.second) && (entry.second.is_running || entry.second.has_reader);
  });
}

bool LogFollower::has_finished() const {
  const MonoTime now = std::chrono::steady_clock::now();
  const std::lock_guard lock(mutex_);
  return std::ranges::none_of(containers_, [&](const auto& entry) {
    const TrackedContainer& container = entry.second;
    if (!is_awaited(container)) return false;
    // More output may also come from a container that has yet to start, or that is restarting.
    return container.is_running || container.has_reader || container.is_expected ||
           now < container.may_restart_until;
  });
}

Result<> LogFollower::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

std::optional<ContainerExit> LogFollower::first_exit() const {
  const std::lock_guard lock(mutex_);
  return exits_.empty() ? std::nullopt : std::optional(exits_[0]);
}

std::optional<ContainerExit> LogFollower::first_failure() const {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find_if(exits_, [](const ContainerExit& exit) { return exit.code != 0; });
  return found == exits_.end() ? std::nullopt : std::optional(*found);
}

bool LogFollower::has_printed_exited_logs() const {
  const auto current = list_project_containers(ctx_, options_.project);
  // The caller waits for this to become true, and it has nothing to wait for without the list.
  if (!current) return true;
  const std::lock_guard lock(mutex_);
  return std::ranges::none_of(*current, [&](const ProjectContainer& container) {
    const auto entry = containers_.find(container.id);
    // The events can lag behind the listing. An exited container that is still tracked as running or expected
    // has a log that is yet to be printed.
    if (entry == containers_.end() || container.state != "exited") return false;
    return entry->second.is_running || entry->second.has_reader || entry->second.is_expected;
  });
}

}  // namespace panal::compose
