#include "engine/logs/container_logs.h"

#include "base/json.h"
#include "base/log.h"
#include "container/logs/log_options.h"

namespace panal {

void ContainerLogs::on_rotated(const LivePtr& live) {
  const auto plan = make_log_plan(live->record.host.log_config);
  if (!plan || !plan->stored) return;
  handle_log_rotation(path(live->record), plan->limits, plan->json ? OnGap::kKeepOlder : OnGap::kDropOlder);
  live->log_has_grown = true;
  live->changed.notify(loop_);  // readers continue in the next file
  scope_.spawn(compress_rotated(live));
}

Task<void> ContainerLogs::rename_legacy_files(LivePtr live) {
  const std::string file = path(live->record);
  if (!file.ends_with(".log")) co_return;
  const auto log = json_log(live);
  if (!log) co_return;
  const auto lock = co_await log->mutex.lock(loop_);
  const bool rotates =
      make_log_plan(live->record.host.log_config)->limits.max_size_bytes > 0 || !numbered_files(file).empty();
  if (rotates && is_up(live->record.state.phase)) co_return;
  if (auto renamed = log->rename_legacy_raw_files(); !renamed)
    log::warn("msg=\"failed to rename the log files of an earlier release\" container={} error=\"{}\"",
              live->record.id, renamed.error().message);
}

void ContainerLogs::adopt(const LivePtr& live) {
  if (const auto plan = make_log_plan(live->record.host.log_config); plan && plan->stored)
    handle_log_rotation(path(live->record), plan->limits, OnGap::kKeepOlder);
  scope_.spawn(compress_rotated(live));
  start(live);
}

void ContainerLogs::finish(const LivePtr& live) {
  const auto log = json_log(live);
  if (log ? log->has_checkpoint() : exists(containers_dir_ + "/" + live->record.id + "/forwarded"))
    start(live);
}

void ContainerLogs::start(const LivePtr& live) {
  const auto plan = make_log_plan(live->record.host.log_config);
  if (!plan || (plan->forward_driver.empty() && !plan->json) || live->record.is_build_step) return;
  if (std::exchange(live->processing_log, true)) return;
  scope_.spawn(plan->json ? convert_loop(live) : forward(live, plan->forward_driver));
}

Task<void> ContainerLogs::compress_rotated(LivePtr live) {
  const auto plan = make_log_plan(live->record.host.log_config);
  if (!plan || !plan->stored || std::exchange(live->compressing_logs, true)) co_return;
  const auto log = json_log(live);
  while (!should_stop(live)) {
    const auto next = log ? log->next_to_compress() : next_log_to_compress(path(live->record), plan->limits);
    if (!next) break;
    const auto work = [&next] { return compress_log(*next); };
    if (auto compressed = co_await blocking(loop_, work, Lane::kLong); !compressed) {
      log::warn("msg=\"failed to compress a rotated log file\" container={} error=\"{}\"", live->record.id,
                compressed.error().message);
      break;
    }
  }
  live->compressing_logs = false;
  live->changed.notify(loop_);
}

std::shared_ptr<JsonLog> ContainerLogs::json_log(const LivePtr& live) {
  if (live->json_log) return live->json_log;
  if (const auto plan = make_log_plan(live->record.host.log_config); plan && plan->json)
    live->json_log = std::make_shared<JsonLog>(containers_dir_ + "/" + live->record.id, live->record.id,
                                               *plan->json, boot_id_);
  return live->json_log;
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

Task<Result<>> ContainerLogs::convert_all(LivePtr live, JsonLog& log) {
  const auto end = log.raw_end();
  const std::string attributes = attributes_json(live->record);
  bool numbered = false;
  while (!should_stop(live)) {
    const bool exited = !is_up(live->record.state.phase);
    const auto work = [&] { return log.step(attributes, exited); };
    CO_TRY(const auto next, co_await blocking(loop_, work));
    if (next == JsonLog::StepResult::kNumberRawFile) {
      if (std::exchange(numbered, true)) co_return fail(Code::kInternal, "failed to rotate the log file");
      handle_log_rotation(path(live->record), {1, 1000, false}, OnGap::kKeepOlder);
      continue;
    }
    if (next == JsonLog::StepResult::kDone || log.has_converted(end)) break;
    if (next != JsonLog::StepResult::kRotate) continue;
    while (live->compressing_logs && !should_stop(live))
      co_await live->changed.wait(loop_);  // the rotation would rename the file being compressed
    CO_TRYV(log.rotate());
    scope_.spawn(compress_rotated(live));
  }
  co_return Result<>{};
}

Task<void> ContainerLogs::wait_until_idle(LivePtr live) {
  while (live->compressing_logs) (void)co_await live->changed.wait(loop_);
  if (const auto log = live->json_log) (void)co_await log->mutex.lock(loop_);
}

// On the next write to the log, sets `log_has_grown` and wakes the container's waiters.
void ContainerLogs::watch_for_growth(const LivePtr& live) {
  live->log_has_grown = false;
  deps_.notify_on_write(path(live->record), [weak = std::weak_ptr(live), this] {
    const LivePtr container = weak.lock();
    if (!container) return;
    container->log_has_grown = true;
    container->changed.notify(loop_);
  });
}

// Converts the log while the container runs, and once more after its exit. An idle container causes no work,
// and a busy one is converted a few times per second.
Task<void> ContainerLogs::convert_loop(LivePtr live) {
  constexpr Duration kInterval = 100ms, kFollowedInterval = 10ms, kMaxBackoff = 60s;
  const auto log = json_log(live);
  const auto is_active = [&] { return is_up(live->record.state.phase); };
  co_await loop_.sleep(kInterval);  // keeps this work away from the start and from short --rm runs
  for (Duration backoff = 1s; !should_stop(live);) {
    const bool was_active = is_active();
    watch_for_growth(live);
    if (const auto converted = (co_await convert(live)).status; !converted && !should_stop(live)) {
      if (backoff == 1s)
        log::warn("msg=\"failed to write the container log; retrying\" container={} file={} error=\"{}\"",
                  live->record.id, log->path(), converted.error().message);
      co_await loop_.sleep(backoff);
      backoff = std::min<Duration>(backoff * 2, kMaxBackoff);
      continue;
    }
    backoff = 1s;
    live->changed.notify(loop_);  // wakes the readers
    if (!was_active && !is_active()) break;
    while (!live->log_has_grown && is_active() == was_active && !should_stop(live))
      co_await live->changed.wait(loop_);
    co_await loop_.sleep(log->followers > 0 ? kFollowedInterval : kInterval);
  }
  live->processing_log = false;
}

}  // namespace panal
