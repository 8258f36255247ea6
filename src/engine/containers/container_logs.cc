#include "engine/containers/container_logs.h"

#include "base/backoff.h"
#include "base/host_port.h"
#include "base/json.h"
#include "base/log.h"
#include "container/logs/forwarding_options.h"
#include "container/logs/log_drivers.h"
#include "engine/logs/log_forwarder.h"
#include "network/subnet.h"

namespace panal {

void ContainerLogs::on_rotated(const LivePtr& live) {
  const auto plan = make_log_plan(live->record.host.log_config);
  if (!plan || !plan->stored) return;
  // With json-file, older raw files may hold lines that are not converted yet, so they must stay. Otherwise
  // `docker logs` reads the raw files directly, and dropping the older ones keeps a gap out of its output.
  handle_log_rotation(path(live->record), plan->limits, plan->json ? OnGap::kKeepOlder : OnGap::kDropOlder);
  live->log.has_grown = true;
  live->changed.notify(loop_);  // readers continue in the next file
  scope_.spawn(compress_rotated(live));
}

Task<void> ContainerLogs::rename_legacy_files(LivePtr live) {
  const auto log = json_log(live);
  if (!log) co_return;
  const std::string file = path(live->record);
  // Only the legacy name, container.log, has this suffix.
  if (!file.ends_with(".log")) co_return;
  const auto lock = co_await log->mutex.lock(loop_);
  const bool rotates =
      make_log_plan(live->record.host.log_config)->limits.max_size_bytes > 0 || !numbered_files(file).empty();
  // A running conmon would rotate the log under the old name, so the files keep it until the next start.
  if (rotates && is_up(live->record.state.phase)) co_return;
  if (auto renamed = log->rename_legacy_raw_files(); !renamed)
    log::warn("failed to rename the log files of an earlier release",
              {{"container", live->record.id}, {"error", renamed.error().message}});
}

void ContainerLogs::adopt(const LivePtr& live) {
  // conmon may have rotated the log while no daemon ran, so the rotation is handled now.
  if (const auto plan = make_log_plan(live->record.host.log_config); plan && plan->stored)
    handle_log_rotation(path(live->record), plan->limits, OnGap::kKeepOlder);
  scope_.spawn(compress_rotated(live));
  start(live);
}

void ContainerLogs::finish(const LivePtr& live) {
  if (live->record.host.log_config.type == "none") return;
  const auto log = json_log(live);
  // Only a log with a checkpoint was being converted or forwarded, and may have lines left.
  if (log ? log->has_checkpoint() : exists(forward_checkpoint(live->record))) start(live);
}

void ContainerLogs::start(const LivePtr& live) {
  const auto plan = make_log_plan(live->record.host.log_config);
  if (!plan || (plan->forward_driver.empty() && !plan->json) || live->record.is_build_step) return;
  if (std::exchange(live->log.processing, true)) return;
  scope_.spawn(plan->json ? convert_loop(live) : forward(live, plan->forward_driver));
}

// Compresses the rotated files one at a time: the JSON files with json-file, and the raw files otherwise. It
// returns at once if another call is doing that for the container.
Task<void> ContainerLogs::compress_rotated(LivePtr live) {
  const auto plan = make_log_plan(live->record.host.log_config);
  if (!plan || !plan->stored || std::exchange(live->log.compressing, true)) co_return;
  const auto log = json_log(live);
  while (!should_stop(live)) {
    const auto next = log ? log->next_to_compress() : next_log_to_compress(path(live->record), plan->limits);
    if (!next) break;
    const auto work = [&next] { return compress_log(*next); };
    if (auto compressed = co_await blocking(loop_, work, Lane::kLong); !compressed) {
      log::warn("failed to compress a rotated log file",
                {{"container", live->record.id}, {"error", compressed.error().message}});
      break;
    }
  }
  live->log.compressing = false;
  live->changed.notify(loop_);
}

std::shared_ptr<JsonLog> ContainerLogs::json_log(const LivePtr& live) {
  if (live->log.json) return live->log.json;
  if (const auto plan = make_log_plan(live->record.host.log_config); plan && plan->json)
    live->log.json =
        std::make_shared<JsonLog>(paths_.dir(live->record), live->record.id, *plan->json, settings_.boot_id);
  return live->log.json;
}

static std::string attributes_json(const Container& c) {
  const auto attributes = log_attributes(c);
  return attributes.empty() ? "" : encode_json(attributes);
}

Task<ContainerLogs::ConvertResult> ContainerLogs::convert(LivePtr live) {
  const auto log = json_log(live);
  const auto lock = co_await log->mutex.lock(loop_);
  auto status = co_await convert_all(live, *log);
  co_return ConvertResult{std::move(status), log->pending_lines()};
}

// Converts the raw log up to its current end, so that a busy container cannot keep the call from returning.
// The caller holds the log's mutex.
Task<Result<>> ContainerLogs::convert_all(LivePtr live, JsonLog& log) {
  const auto end = log.raw_end();
  const std::string attributes = attributes_json(live->record);
  bool numbered = false;
  while (!should_stop(live)) {
    const bool exited = !is_up(live->record.state.phase);
    const auto work = [&] { return log.step(attributes, exited); };
    CO_TRY(const auto next, co_await blocking(loop_, work));
    // After a rotation that the daemon has missed, conmon's active file needs its sequence number before it
    // can be converted. If that is requested a second time, the call fails instead of looping.
    if (next == JsonLog::StepResult::kNumberRawFile) {
      if (std::exchange(numbered, true)) co_return fail(Code::kInternal, "failed to rotate the log file");
      number_active_log(path(live->record));
      continue;
    }
    if (next == JsonLog::StepResult::kDone || log.has_converted(end)) break;
    if (next != JsonLog::StepResult::kRotate) continue;
    while (live->log.compressing && !should_stop(live))
      co_await live->changed.wait(loop_);  // the rotation would rename the file being compressed
    CO_TRYV(log.rotate());
    scope_.spawn(compress_rotated(live));
  }
  co_return Result<>{};
}

Task<void> ContainerLogs::wait_until_idle(LivePtr live) {
  while (live->log.compressing) (void)co_await live->changed.wait(loop_);
  // A conversion holds the mutex, so taking it once waits for the one in progress.
  if (const auto log = live->log.json) (void)co_await log->mutex.lock(loop_);
}

// On the next write to the log, sets `has_grown` and wakes the container's waiters.
void ContainerLogs::watch_for_growth(const LivePtr& live) {
  live->log.has_grown = false;
  settings_.log.notify_on_write(path(live->record), [weak = std::weak_ptr(live), this] {
    const LivePtr container = weak.lock();
    if (!container) return;
    container->log.has_grown = true;
    container->changed.notify(loop_);
  });
}

// Converts the log while the container runs, and once more after its exit. An idle container causes no work,
// and a busy one is converted a few times per second.
Task<void> ContainerLogs::convert_loop(LivePtr live) {
  constexpr Duration kInterval = 100ms, kFollowedInterval = 10ms;
  const auto log = json_log(live);
  const auto is_active = [&] { return is_up(live->record.state.phase); };
  co_await loop_.sleep(kInterval);  // keeps this work away from the start and from short --rm runs
  for (Backoff backoff(1s, 60s); !should_stop(live);) {
    const bool was_active = is_active();
    watch_for_growth(live);
    if (const auto converted = (co_await convert(live)).status; !converted && !should_stop(live)) {
      // Only the first of consecutive failures is logged.
      if (backoff.failures() == 0)
        log::warn(
            "failed to write the container log; retrying",
            {{"container", live->record.id}, {"file", log->path()}, {"error", converted.error().message}});
      co_await sleep_unless_cancelled(loop_, backoff.next_delay(), stop_);
      continue;
    }
    backoff.reset();
    live->changed.notify(loop_);  // wakes the readers
    // The log is complete only after a pass that began after the exit.
    if (!was_active && !is_active()) break;
    while (!live->log.has_grown && is_active() == was_active && !should_stop(live))
      co_await live->changed.wait(loop_);
    co_await loop_.sleep(log->followers > 0 ? kFollowedInterval : kInterval);
  }
  live->log.processing = false;
}

Task<Result<>> ContainerLogs::check_driver(const Container& c, std::function<bool(uint16_t)> is_published) {
  CO_TRY(const LogPlan plan, make_log_plan(c.host.log_config));
  if (plan.forward_driver.empty()) co_return Result<>{};
  CO_TRY(const LogTarget target, parse_log_target(plan.forward_driver, c.host.log_config.config));
  if (!target.required_at_start) co_return Result<>{};
  auto opened = co_await settings_.log.open_sink(target.address);
  if (opened) co_return Result<>{};
  const auto server = parse_host_port(target.address.target, /*default_port=*/0);
  const bool is_local = server && (server->host == "localhost" || is_loopback_ip(server->host) ||
                                   is_unspecified_ip(server->host));
  if (target.address.scheme == "tcp" && is_local && is_published(server->port)) co_return Result<>{};
  co_return fail(Code::kInternal,
                 "failed to create task for container: failed to initialize logging driver: " +
                     (plan.forward_driver == "journald" ? "journald is not enabled on this host"
                                                        : opened.error().message));
}

// Sends the log to the server of `driver` while the container runs, and after its exit until everything is
// sent. The last output of an --rm container is still sent after its files are deleted.
Task<void> ContainerLogs::forward(LivePtr live, std::string driver) {
  // is_running() includes the wait for a restart, so one forwarder serves consecutive runs.
  const auto is_active = [&] { return is_running(live->record.state.phase) && !should_stop(live); };
  std::optional<MonoTime> drain_deadline;
  const auto is_finished = [&] {
    // A removal leaves ten seconds to send the remaining lines. A shutdown ends the work at once.
    if (should_stop(live) && !drain_deadline) drain_deadline = loop_.now() + 10s;
    return stop_.is_cancelled() || (drain_deadline && loop_.now() > *drain_deadline);
  };
  LogForwarder forwarder(loop_, live->record,
                         {.driver = driver,
                          .hostname = settings_.log.hostname,
                          .log_path = path(live->record),
                          .checkpoint_path = forward_checkpoint(live->record),
                          .open_sink = settings_.log.open_sink,
                          .should_stop = is_finished,
                          .wake_up = live->changed});
  co_await forwarder.open();
  while (!is_finished()) {
    const bool was_active = is_active();
    if (was_active) watch_for_growth(live);
    co_await forwarder.send_all(!was_active);
    if (!was_active && !is_active()) break;
    while (was_active && !live->log.has_grown && is_active()) (void)co_await live->changed.wait(loop_);
  }
  live->log.processing = false;
}

}  // namespace panal
