#include "history/records/journal.h"

#include "base/log.h"
#include "base/text.h"

namespace panal::history {

static constexpr size_t kMaxQueuedEvents = 10'000;  // Further ones are dropped.
static constexpr size_t kMaxDetailBytes = 400;
static constexpr Duration kWriteWarningInterval = 1h;

void Journal::note_outcome(const Result<>& outcome) {
  if (outcome || (warned_at_ && loop_.now() - *warned_at_ < kWriteWarningInterval)) return;
  warned_at_ = loop_.now();
  log::warn("failed to write the history", {{"error", outcome.error().message}});
}

void Journal::record(TimelineEvent event) {
  event.time = event.first_time = loop_.wall_now();
  event.detail = to_utf8(std::string_view(event.detail).substr(0, kMaxDetailBytes));
  if (is_stopping_ || repetitions_.is_new(event)) enqueue({std::move(event)});
}

void Journal::enqueue(std::vector<TimelineEvent> events) {
  const bool has_writer = !queue_.empty();
  for (TimelineEvent& event : events)
    if (queue_.size() < kMaxQueuedEvents) queue_.push_back(std::move(event));
  if (!has_writer && !queue_.empty()) scope_.spawn(write_events());
}

Task<void> Journal::write_events() {
  const auto lock = co_await files_mutex_.lock(loop_);
  const std::vector<TimelineEvent> events = std::exchange(queue_, {});
  const auto append = [&, now = loop_.wall_now()] { return event_files_.append(now, events); };
  if (!events.empty()) note_outcome(co_await blocking(loop_, append, Lane::kLong));
}

Task<void> Journal::write_usage(std::optional<Minute> kept) {
  const auto lock = co_await files_mutex_.lock(loop_);
  const std::string lines = usage_.take_lines(kept);
  const auto append = [&, now = loop_.wall_now()] { return usage_files_.append(now, lines); };
  if (!lines.empty()) note_outcome(co_await blocking(loop_, append, Lane::kLong));
}

Task<void> Journal::write_batch() {
  enqueue(repetitions_.take_counted());
  co_await write_usage(minute_of(loop_.wall_now()));
  const auto lock = co_await files_mutex_.lock(loop_);
  const auto expire = [this, now = loop_.wall_now()] {
    const Result<> events = event_files_.expire(now), usage = usage_files_.expire(now);
    return events ? usage : events;
  };
  note_outcome(co_await blocking(loop_, expire, Lane::kLong));
}

void Journal::stop() {
  is_stopping_ = true;
  enqueue(repetitions_.take_counted());
  scope_.spawn(write_usage(std::nullopt));
}

Task<Result<Report>> Journal::read_events(Query query) {
  const auto lock = co_await files_mutex_.lock(loop_);
  std::vector<TimelineEvent> unwritten = repetitions_.counted();
  unwritten.insert(unwritten.end(), queue_.begin(), queue_.end());
  const auto read = [&] { return event_files_.read(query, std::move(unwritten)); };
  co_return co_await blocking(loop_, read, Lane::kLong);
}

Task<Result<Report>> Journal::read_usage(Query query) {
  const auto lock = co_await files_mutex_.lock(loop_);
  const std::string unwritten = usage_.unwritten_lines();
  const auto read = [&] { return usage_files_.read(query, unwritten); };
  co_return co_await blocking(loop_, read, Lane::kLong);
}

Task<Result<size_t>> Journal::remove(Query query) {
  const auto lock = co_await files_mutex_.lock(loop_);
  repetitions_.forget(query);
  usage_.forget(query);
  std::erase_if(queue_, [&query](const TimelineEvent& event) {
    return query.selects(event.workload, event.container);
  });
  const auto remove_lines = [&]() -> Result<size_t> {
    TRY(const size_t event_lines, event_files_.remove(query));
    TRY(const size_t usage_lines, usage_files_.remove(query));
    return event_lines + usage_lines;
  };
  co_return co_await blocking(loop_, remove_lines, Lane::kLong);
}

}  // namespace panal::history
