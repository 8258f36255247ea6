#include "engine/logs/container_logs.h"

#include "base/json.h"
#include "base/log.h"
#include "container/logs/log_options.h"

namespace panal {

void ContainerLogs::turned(const LivePtr& live) {
  const auto plan = log_plan(live->c.host.log_config);
  if (!plan || !plan->kept) return;
  log_turned(path(live->c), plan->limits, plan->json ? Hole::kKeepOlder : Hole::kDropOlder);
  live->log_grown = true;
  live->changed.notify(loop_);  // readers go on in the next file
  scope_.spawn(pack(live));
}

Task<void> ContainerLogs::rename_legacy_files(LivePtr live) {
  const std::string file = path(live->c);
  if (!file.ends_with(".log")) co_return;
  const auto log = json(live);
  if (!log) co_return;
  const auto held = co_await log->mutex.lock(loop_);
  const bool rotates =
      log_plan(live->c.host.log_config)->limits.max_size_bytes > 0 || !numbered_files(file).empty();
  if (rotates && is_up(live->c.state.phase)) co_return;
  if (auto renamed = log->rename_legacy_text(); !renamed)
    log::warn("msg=\"failed to rename the log files of an earlier release\" container={} error=\"{}\"",
              live->c.id, renamed.error().message);
}

void ContainerLogs::adopt(const LivePtr& live) {
  if (const auto plan = log_plan(live->c.host.log_config); plan && plan->kept)
    log_turned(path(live->c), plan->limits, Hole::kKeepOlder);
  scope_.spawn(pack(live));
  begin(live);
}

void ContainerLogs::finish(const LivePtr& live) {
  const auto log = json(live);
  if (log ? log->begun() : exists(folder_ + "/" + live->c.id + "/forwarded")) begin(live);
}

void ContainerLogs::begin(const LivePtr& live) {
  const auto plan = log_plan(live->c.host.log_config);
  if (!plan || (plan->forward.empty() && !plan->json) || live->c.of_build) return;
  if (std::exchange(live->log_moves, true)) return;
  scope_.spawn(plan->json ? keep_moving(live) : forward(live, plan->forward));
}

Task<void> ContainerLogs::pack(LivePtr live) {
  const auto plan = log_plan(live->c.host.log_config);
  if (!plan || !plan->kept || std::exchange(live->packing, true)) co_return;
  const auto log = json(live);
  while (!is_gone(live)) {
    const auto next = log ? log->to_pack() : log_to_pack(path(live->c), plan->limits);
    if (!next) break;
    const auto work = [&next] { return pack_log(*next); };
    if (auto packed = co_await blocking(loop_, work, Lane::kLong); !packed) {
      log::warn("msg=\"failed to compress a rotated log file\" container={} error=\"{}\"", live->c.id,
                packed.error().message);
      break;
    }
  }
  live->packing = false;
  live->changed.notify(loop_);
}

std::shared_ptr<JsonLog> ContainerLogs::json(const LivePtr& live) {
  if (live->json_log) return live->json_log;
  if (const auto plan = log_plan(live->c.host.log_config); plan && plan->json)
    live->json_log = std::make_shared<JsonLog>(folder_ + "/" + live->c.id, live->c.id, *plan->json, boot_);
  return live->json_log;
}

static std::string attributes_json(const Container& c) {
  const auto attributes = log_attributes(c);
  return attributes.empty() ? "" : to_text(attributes);
}

Task<ContainerLogs::Moved> ContainerLogs::move(LivePtr live) {
  const auto log = json(live);
  const auto held = co_await log->mutex.lock(loop_);
  auto done = co_await move_all(live, *log);
  co_return Moved{std::move(done), log->rest()};
}

Task<Result<>> ContainerLogs::move_all(LivePtr live, JsonLog& log) {
  const auto end = log.text_end();
  const std::string attributes = attributes_json(live->c);
  bool numbered = false;
  while (!is_gone(live)) {
    const bool ended = !is_up(live->c.state.phase);
    const auto work = [&] { return log.step(attributes, ended); };
    CO_TRY(const auto next, co_await blocking(loop_, work));
    if (next == JsonLog::Next::kNumber) {
      if (std::exchange(numbered, true)) co_return fail(Code::kInternal, "failed to rotate the log file");
      log_turned(path(live->c), {1, 1000, false}, Hole::kKeepOlder);
      continue;
    }
    if (next == JsonLog::Next::kNothing || log.has_moved(end)) break;
    if (next != JsonLog::Next::kTurn) continue;
    while (live->packing && !is_gone(live))
      co_await live->changed.wait(loop_);  // that file has its name until then
    CO_TRYV(log.turn());
    scope_.spawn(pack(live));
  }
  co_return Result<>{};
}

Task<void> ContainerLogs::leave(LivePtr live) {
  while (live->packing) (void)co_await live->changed.wait(loop_);
  if (const auto log = live->json_log) (void)co_await log->mutex.lock(loop_);
}

// Sets `log_grown` and wakes who waits for the container, once.
void ContainerLogs::ring_when_it_grows(const LivePtr& live) {
  live->log_grown = false;
  parts_.ring_on_write(path(live->c), [weak = std::weak_ptr(live), this] {
    const LivePtr grown = weak.lock();
    if (!grown) return;
    grown->log_grown = true;
    grown->changed.notify(loop_);
  });
}

// While the container runs, and after its end until all is there. One that says little is left alone until it
// says something, one that says much is looked after a few times a second.
Task<void> ContainerLogs::keep_moving(LivePtr live) {
  constexpr Duration kPause = 100ms, kFollowed = 10ms, kLongest = 60s;
  const auto log = json(live);
  const auto up = [&] { return is_up(live->c.state.phase); };
  co_await loop_.sleep(kPause);  // the start, and containers that live no longer with --rm, have none of this
  for (Duration trouble = 1s; !is_gone(live);) {
    const bool was_up = up();
    ring_when_it_grows(live);
    if (const auto moved = (co_await move(live)).done; !moved && !is_gone(live)) {
      if (trouble == 1s)
        log::warn("msg=\"failed to write the container log; retrying\" container={} file={} error=\"{}\"",
                  live->c.id, log->path(), moved.error().message);
      co_await loop_.sleep(trouble);
      trouble = std::min<Duration>(trouble * 2, kLongest);
      continue;
    }
    trouble = 1s;
    live->changed.notify(loop_);  // readers go on
    if (!was_up && !up()) break;
    while (!live->log_grown && up() == was_up && !is_gone(live)) co_await live->changed.wait(loop_);
    co_await loop_.sleep(log->followers > 0 ? kFollowed : kPause);
  }
  live->log_moves = false;
}

}  // namespace panal
