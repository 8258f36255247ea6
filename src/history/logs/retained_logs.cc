#include "history/logs/retained_logs.h"

#include <algorithm>

#include "base/log.h"

namespace panal::history {

// It keeps the work away from the update that has replaced the container.
static constexpr Duration kCompressionDelay = 2s;
static constexpr Duration kMaxSearchTime = 20s;
static constexpr size_t kMaxHeldLogs = 10'000;
// Reading more of one log would mostly write what the budget then evicts.
static constexpr size_t kLogBytesPerBudgetByte = 4;

RetainedLogs::RetainedLogs(Deps deps)
    : deps_(std::move(deps)),
      held_files_(deps_.directory + "/held", deps_.boot_id),
      archive_(deps_.directory + "/logs") {
  for (const LogOrigin& origin : held_files_.recover()) {
    const std::optional<std::string> directory = deps_.find_container(origin.id);
    // Its removal has not begun, so it may run again.
    if (directory && held_files_.has_all_files(*directory, origin))
      held_files_.release(origin);
    else
      held_[origin.id] = {origin, /*may_have_chunks=*/true};
  }
}

Task<void> RetainedLogs::hold(CurrentLog log) {
  if (held_.size() >= kMaxHeldLogs) co_return;
  const auto link_files = [&]() -> Result<> {
    if (deps_.measure_room().is_disk_full) return fail(Code::kUnavailable, "the disk is full");
    return held_files_.hold(log.origin, log.directory);
  };
  if (const auto linked = co_await blocking(deps_.loop, link_files); linked)
    held_.emplace(log.origin.id, Held{log.origin});
  else if (linked.error().code != Code::kNotFound)
    log::warn("failed to retain a log", {{"container", log.origin.id}, {"error", linked.error().message}});
}

Result<> RetainedLogs::compress(const Held& held, WallTime now) {
  const LogRoom room = deps_.measure_room();
  if (held.may_have_chunks) TRYV(archive_.remove(held.origin));
  if (room.is_disk_full) return fail(Code::kUnavailable, "the disk is full");
  // The cost stays unknown after a failure.
  const std::optional<int64_t> cost = std::exchange(archive_cost_, std::nullopt);
  TRYV(held_files_.complete(held.origin));
  TRY(std::vector<OpenLogFile> files, open_log_files(held_files_.path(held.origin), held.origin));
  TRY(const int64_t added, archive_.add(held.origin, std::move(files),
                                        kLogBytesPerBudgetByte * static_cast<size_t>(room.budget_bytes)));
  if (cost && *cost + added <= room.budget_bytes) {
    archive_cost_ = *cost + added;
    return {};
  }
  // The margin spares the next logs a scan of all files.
  TRY(archive_cost_, archive_.trim(now, room.budget_bytes - room.budget_bytes / 10));
  return {};
}

// The caller holds the mutex.
Task<void> RetainedLogs::compress_removed() {
  std::vector<Held> removed;
  for (const auto& [id, held] : held_)
    if (!deps_.find_container(id)) removed.push_back(held);
  for (const Held& held : removed) {
    const auto work = [&, now = deps_.loop.wall_now()] {
      const Result<> outcome = compress(held, now);
      held_files_.release(held.origin);
      return outcome;
    };
    if (const auto compressed = co_await blocking(deps_.loop, work, Lane::kLong); !compressed)
      log::warn("failed to retain a log",
                {{"container", held.origin.id}, {"error", compressed.error().message}});
    held_.erase(held.origin.id);
  }
}

void RetainedLogs::compress_soon() {
  if (!held_.empty() && !std::exchange(is_compression_due_, true)) scope_.spawn(compress_after_delay());
}

Task<void> RetainedLogs::compress_after_delay() {
  co_await deps_.loop.sleep(kCompressionDelay);
  const auto lock = co_await archive_mutex_.lock(deps_.loop);
  is_compression_due_ = false;
  co_await compress_removed();
}

Task<void> RetainedLogs::expire() {
  const auto lock = co_await archive_mutex_.lock(deps_.loop);
  const auto trim = [this, now = deps_.loop.wall_now()] {
    return archive_.trim(now, deps_.measure_room().budget_bytes);
  };
  const Result<int64_t> cost = co_await blocking(deps_.loop, trim, Lane::kLong);
  archive_cost_ = cost ? std::optional(*cost) : std::nullopt;
  if (!cost) log::warn("failed to delete expired logs", {{"error", cost.error().message}});
}

// It does not suspend, so no rotation of a JSON log and no removal comes between two files.
std::vector<OpenLog> RetainedLogs::open_uncompressed(const Query& query,
                                                     const std::vector<CurrentLog>& current,
                                                     LogSearch& search) const {
  std::vector<OpenLog> logs;
  const auto open = [&](const LogOrigin& origin, const std::string& directory) {
    if (!query.selects(origin.workload, origin.container)) return;
    if (auto files = open_log_files(directory, origin))
      logs.push_back({origin, std::move(*files)});
    else
      search.add_gap(origin, files.error());
  };
  for (const CurrentLog& log : current)
    if (!held_.contains(log.origin.id)) open(log.origin, log.directory);
  for (const auto& [id, held] : held_) open(held.origin, held_files_.path(held.origin));
  return logs;
}

Task<Result<Report>> RetainedLogs::search(Query query,
                                          std::function<std::vector<CurrentLog>()> list_current) {
  CO_TRY(LinePattern pattern, LinePattern::parse(query.pattern));
  const auto deadline = std::chrono::steady_clock::now() + kMaxSearchTime;
  LogSearch search(query, std::move(pattern),
                   [deadline] { return std::chrono::steady_clock::now() > deadline; });
  const auto lock = co_await archive_mutex_.lock(deps_.loop);
  co_await compress_removed();
  std::vector<OpenLog> logs = open_uncompressed(query, list_current(), search);

  const auto work = [&]() -> Result<Report> {
    TRY(std::vector<ChunkFile> chunks, archive_.list(query));
    const bool has_found_name = !logs.empty() || !chunks.empty();
    for (OpenLog& log : logs) search.search(std::move(log), deps_.directory);
    search.search(std::move(chunks));
    Report report = search.take_report();
    report.has_found_name = has_found_name;
    return report;
  };
  co_return co_await blocking(deps_.loop, work, Lane::kLong);
}

Task<Result<size_t>> RetainedLogs::remove(Query query) {
  const auto lock = co_await archive_mutex_.lock(deps_.loop);
  co_await compress_removed();
  archive_cost_.reset();
  co_return co_await blocking(deps_.loop, [&] { return archive_.remove(query); }, Lane::kLong);
}

}  // namespace panal::history
