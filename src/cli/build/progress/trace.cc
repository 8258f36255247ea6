#include "cli/build/progress/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/format/values.h"

namespace panal::cli {

static constexpr size_t kMostLines = 5000;  // of one step, for who wants to see why it failed
static constexpr size_t kLongestLine = 64 << 10;

static int64_t nanoseconds(const kit::Time& time) { return time.seconds() * 1'000'000'000 + time.nanos(); }

double Step::seconds(int64_t now) const {
  int64_t sum = 0, until = 0;
  for (const auto& [begin, end] : spans) {
    const int64_t stop = end == 0 ? std::max(now, begin) : end;
    if (stop <= until) continue;
    sum += stop - std::max(begin, until);
    until = stop;
  }
  return static_cast<double>(sum) / 1e9;
}

Step* Trace::find(const std::string& digest) const {
  const auto found = steps_.find(digest);
  return found == steps_.end() ? nullptr : found->second.get();
}

// A step may be told again before it begins, and begin again after it has ended: first its cache is looked
// for, then it is done.
void Trace::take_vertex(const kit::Vertex& vertex) {
  auto& step = steps_[vertex.digest()];
  if (!step) step = std::make_unique<Step>();
  const bool begins = vertex.has_started();
  if (!begins && !step->spans.empty()) return;
  step->digest = vertex.digest();
  step->name = vertex.name();
  step->error = vertex.error();
  step->cached = vertex.cached();
  step->ended = vertex.has_completed();
  if (!begins) return;
  if (step->spans.empty()) begun_.push_back(step.get());
  const int64_t begin = nanoseconds(vertex.started());
  if (begin_ == 0) begin_ = begin;
  step->spans[begin] = vertex.has_completed() ? nanoseconds(vertex.completed()) : 0;
  step->is_news = true;
}

void Trace::take_part(const kit::VertexStatus& status) {
  Step* step = find(status.vertex());
  if (!step) return;
  auto part = std::ranges::find(step->parts, status.id(), &Part::id);
  if (part == step->parts.end()) part = step->parts.insert(part, Part{.id = status.id()});
  part->current = status.current();
  part->total = status.total();
  part->begin = status.has_started() ? nanoseconds(status.started()) : part->begin;
  part->end = status.has_completed() ? nanoseconds(status.completed()) : 0;
  part->time = nanoseconds(status.time());
  part->is_news = true;
  step->is_news = true;
}

static std::string moment(int64_t after) {
  const double seconds = static_cast<double>(after) / 1e9;
  return fmt::format("{:.{}f} ", seconds, seconds < 10 ? 3 : seconds < 100 ? 2 : 1);
}

void Trace::take_log(const kit::VertexLog& log) {
  Step* step = find(log.vertex());
  if (!step) return;
  step->is_news = true;
  const std::string& text = log.text();
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    if (!step->line_is_open) step->lines.push_back(moment(nanoseconds(log.time()) - step->last_begin()));
    step->lines.back() += text.substr(at, end - at);
    step->line_is_open = end == text.size() && step->lines.back().size() < kLongestLine;
    at = end + 1;
  }
  while (step->lines.size() > kMostLines) {
    step->lines.pop_front();
    ++step->lines_gone;
  }
}

void Trace::take(const kit::Status& status) {
  for (const auto& vertex : status.vertexes()) take_vertex(vertex);
  for (const auto& part : status.statuses()) take_part(part);
  for (const auto& warning : status.warnings()) {
    Step* step = find(warning.vertex());
    if (!step) continue;
    step->warnings.push_back(warning.text());
    step->is_news = true;
    warnings_.push_back(warning);
  }
  for (const auto& log : status.logs()) take_log(log);
}

const Step* Trace::failed() const {
  const auto found =
      std::ranges::find_if(begun_, [](const Step* s) { return !s->error.empty() && !s->cancelled(); });
  return found == begun_.end() ? nullptr : *found;
}

std::string transferred(int64_t bytes) {
  constexpr std::array kUnits = {"kB", "MB", "GB", "TB"};
  if (bytes < 1000) return std::to_string(bytes) + "B";
  double value = static_cast<double>(bytes) / 1000;
  size_t unit = 0;
  for (; value >= 1000 && unit + 1 < kUnits.size(); ++unit) value /= 1000;
  return fmt::format("{:.2f}{}", value, kUnits[unit]);
}

std::string amount(const Part& part) {
  if (part.total != 0) return transferred(part.current) + " / " + transferred(part.total);
  return part.current == 0 ? "" : transferred(part.current);
}

}  // namespace panal::cli
