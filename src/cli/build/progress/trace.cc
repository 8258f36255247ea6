#include "cli/build/progress/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/format/values.h"

namespace panal::cli {

static constexpr size_t kMaxLogLines = 5000;  // per step, kept for the failure report
static constexpr size_t kMaxLineBytes = 64 << 10;

static int64_t to_nanoseconds(const buildkit::Time& time) {
  return time.seconds() * 1'000'000'000 + time.nanos();
}

double Step::seconds(int64_t now) const {
  int64_t sum = 0, covered_until = 0;
  for (const auto& [begin, end] : intervals) {
    const int64_t stop = end == 0 ? std::max(now, begin) : end;
    // Intervals can overlap, and the shared time counts only once.
    if (stop <= covered_until) continue;
    sum += stop - std::max(begin, covered_until);
    covered_until = stop;
  }
  return static_cast<double>(sum) / 1e9;
}

Step* Trace::find_step(const std::string& digest) const {
  const auto found = steps_.find(digest);
  return found == steps_.end() ? nullptr : found->second.get();
}

// The builder can announce a step several times before it starts. A step can also start again after it has
// completed, because the cache lookup and the execution are separate intervals.
void Trace::update_vertex(const buildkit::Vertex& vertex) {
  auto& step = steps_[vertex.digest()];
  if (!step) step = std::make_unique<Step>();
  const bool has_started = vertex.has_started();
  // An announcement without a start time must not overwrite the state of a step that has started.
  if (!has_started && !step->intervals.empty()) return;
  step->digest = vertex.digest();
  step->name = vertex.name();
  step->error = vertex.error();
  step->cancelled = step->error.ends_with("context canceled");  // BuildKit sends only this text.
  step->cached = vertex.cached();
  step->completed = vertex.has_completed();
  if (!has_started) return;
  if (step->intervals.empty()) started_.push_back(step.get());
  const int64_t start = to_nanoseconds(vertex.started());
  if (start_ns_ == 0) start_ns_ = start;
  step->intervals[start] = vertex.has_completed() ? to_nanoseconds(vertex.completed()) : 0;
  step->is_dirty = true;
}

void Trace::update_transfer(const buildkit::VertexStatus& status) {
  Step* step = find_step(status.vertex());
  if (!step) return;
  auto transfer = std::ranges::find(step->transfers, status.id(), &Transfer::id);
  if (transfer == step->transfers.end())
    transfer = step->transfers.insert(transfer, Transfer{.id = status.id()});
  transfer->current = status.current();
  transfer->total = status.total();
  transfer->start_ns = status.has_started() ? to_nanoseconds(status.started()) : transfer->start_ns;
  transfer->end_ns = status.has_completed() ? to_nanoseconds(status.completed()) : 0;
  transfer->updated_ns = to_nanoseconds(status.time());
  transfer->is_dirty = true;
  step->is_dirty = true;
}

// Returns the prefix of a log line, such as "1.234 ". Longer times get fewer decimals to keep its width.
static std::string format_elapsed(int64_t elapsed_ns) {
  const double seconds = static_cast<double>(elapsed_ns) / 1e9;
  return fmt::format("{:.{}f} ", seconds, seconds < 10 ? 3 : seconds < 100 ? 2 : 1);
}

void Trace::append_log(const buildkit::VertexLog& log) {
  Step* step = find_step(log.vertex());
  if (!step) return;
  step->is_dirty = true;
  const std::string& text = log.text();
  for (size_t offset = 0; offset < text.size();) {
    const size_t end = std::min(text.find('\n', offset), text.size());
    if (!step->has_partial_line)
      step->log_lines.push_back(format_elapsed(to_nanoseconds(log.time()) - step->last_start_ns()));
    step->log_lines.back() += text.substr(offset, end - offset);
    // Output without a final newline continues in the next message, unless the line has become too long.
    step->has_partial_line = end == text.size() && step->log_lines.back().size() < kMaxLineBytes;
    offset = end + 1;
  }
  while (step->log_lines.size() > kMaxLogLines) {
    step->log_lines.pop_front();
    ++step->dropped_lines;
  }
}

void Trace::update(const buildkit::Status& status) {
  for (const auto& vertex : status.vertexes()) update_vertex(vertex);
  for (const auto& transfer : status.statuses()) update_transfer(transfer);
  for (const auto& warning : status.warnings()) {
    Step* step = find_step(warning.vertex());
    if (!step) continue;
    step->warnings.push_back(warning.text());
    step->is_dirty = true;
    warnings_.push_back(warning);
  }
  for (const auto& log : status.logs()) append_log(log);
}

const Step* Trace::failed_step() const {
  const auto found = std::ranges::find_if(
      started_, [](const Step* step) { return !step->error.empty() && !step->cancelled; });
  return found == started_.end() ? nullptr : *found;
}

// Formats a size such as "366B" or "100.29kB".
static std::string format_bytes(int64_t bytes) {
  constexpr std::array kUnits = {"kB", "MB", "GB", "TB"};
  if (bytes < 1000) return std::to_string(bytes) + "B";
  double value = static_cast<double>(bytes) / 1000;
  size_t unit = 0;
  for (; value >= 1000 && unit + 1 < kUnits.size(); ++unit) value /= 1000;
  return fmt::format("{:.2f}{}", value, kUnits[unit]);
}

std::string format_transfer_size(const Transfer& transfer) {
  if (transfer.total != 0) return format_bytes(transfer.current) + " / " + format_bytes(transfer.total);
  return transfer.current == 0 ? "" : format_bytes(transfer.current);
}

}  // namespace panal::cli
