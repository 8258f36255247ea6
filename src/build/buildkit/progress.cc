#include "build/buildkit/progress.h"

#include "base/text.h"

namespace panal {

static constexpr size_t kMostKept = 4 << 20;     // for who looks later
static constexpr Duration kReaderPatience = 2s;  // a client that asks for no more of it

// ---- the reader

Task<std::optional<std::string>> KitProgress::next() {
  read_ = true;
  while (pending_bytes_ == 0 && !closed_ && !taken_) (void)co_await changed_.wait(loop_);
  if (pending_bytes_ == 0 || taken_) {
    taken_ = true;
    changed_.notify(loop_);
    co_return std::nullopt;
  }
  co_return take();
}

std::string KitProgress::take() {
  std::string out = pending_.SerializeAsString();
  pending_.Clear();
  pending_bytes_ = 0;
  if (told_bytes_ < kMostKept) told.push_back(out);
  told_bytes_ += out.size();
  changed_.notify(loop_);
  return out;
}

void KitProgress::abandon() {
  taken_ = true;
  changed_.notify(loop_);
}

Task<void> KitProgress::close() {
  closed_ = true;
  changed_.notify(loop_);
  const MonoTime deadline = loop_.now() + kReaderPatience;
  while (!taken_ && loop_.now() < deadline) (void)co_await changed_.wait(loop_, deadline - loop_.now());
  if (pending_bytes_ > 0) (void)take();
}

// ---- vertexes

kit::Time kit_time(WallTime time) {
  const auto since = time.time_since_epoch().count();
  kit::Time out;
  out.set_seconds(since / 1'000'000'000);
  out.set_nanos(static_cast<int32_t>(since % 1'000'000'000));
  return out;
}

// The change of a vertex is told with all that is known of it.
kit::Vertex& KitProgress::vertex(const std::string& id) {
  pending_bytes_ += 64;
  changed_.notify(loop_);
  kit::Vertex& told = *pending_.add_vertexes();
  told = running_[id];
  return told;
}

std::string KitProgress::open(const std::string& name) {
  const std::string id = ref_ + "-" + std::to_string(++vertexes_);
  kit::Vertex& v = running_[id];
  v.set_digest(id);
  v.set_name(to_utf8(name));
  ++counts.begun;
  *v.mutable_started() = now();
  vertex(id);
  return id;
}

void KitProgress::status(const std::string& vertex, const std::string& id, int64_t current, int64_t total,
                         bool done) {
  const auto [started, fresh] = begun_.try_emplace(vertex + " " + id, now());
  kit::VertexStatus& s = *pending_.add_statuses();
  s.set_id(to_utf8(id));
  s.set_vertex(vertex);
  s.set_current(current);
  s.set_total(total);
  *s.mutable_time() = now();
  *s.mutable_started() = started->second;
  if (done) *s.mutable_completed() = now();
  if (done) begun_.erase(started);
  pending_bytes_ += 64;
  changed_.notify(loop_);
}

void KitProgress::layer(const std::string& vertex, const std::string& what, const ProgressLine& line) {
  static const std::set<std::string> kEnds = {"Pull complete", "Already exists", "Pushed",
                                              "Layer already exists"};
  const bool end = kEnds.contains(line.status) || line.status.starts_with("Mounted from");
  if (!line.id.empty() && (line.total > 0 || end))
    status(vertex, what + " " + line.id, line.current, line.total, end);
}

void KitProgress::done(const std::string& id, const std::string& error) {
  const auto it = running_.find(id);
  if (it == running_.end()) return;
  *it->second.mutable_completed() = now();
  ++counts.completed;
  counts.cached += it->second.cached();
  if (!error.empty()) it->second.set_error(to_utf8(error));
  vertex(id);
  running_.erase(it);
}

void KitProgress::warn(const std::vector<LintWarning>& warnings, const KitSource& source) {
  for (const auto& w : warnings) {
    kit::VertexWarning& told = *pending_.add_warnings();
    told.set_vertex(ref_ + "-1");
    told.set_level(1);
    told.set_text(to_utf8(w.rule + ": " + w.text + " (line " + std::to_string(w.line) + ")"));
    told.add_detail(w.description);
    told.set_url(w.url());
    told.mutable_source()->set_filename(source.name);
    told.mutable_source()->set_data(source.text);
    kit::Range& range = *told.add_ranges();
    range.mutable_start()->set_line(w.line);
    range.mutable_end()->set_line(source.end_of(w.line));
    ++counts.warnings;
    pending_bytes_ += 64;
  }
  changed_.notify(loop_);
}

void KitProgress::warn(const std::string& vertex, const std::string& text) {
  kit::VertexWarning& w = *pending_.add_warnings();
  w.set_vertex(vertex);
  w.set_level(1);
  w.set_text(to_utf8(text));
  ++counts.warnings;
  pending_bytes_ += 64;
  changed_.notify(loop_);
}

void KitProgress::is_cached(const std::string& vertex) {
  if (const auto it = running_.find(vertex); it != running_.end()) it->second.set_cached(true);
}

Task<void> KitProgress::log(const std::string& vertex, int stream, std::string data) {
  while (read_ && !taken_ && is_full()) (void)co_await changed_.wait(loop_);
  if (is_full()) co_return;  // nobody looks
  kit::VertexLog& log = *pending_.add_logs();
  log.set_vertex(vertex);
  *log.mutable_time() = now();
  log.set_stream(stream);
  pending_bytes_ += 64 + data.size();
  log.set_text(std::move(data));
  changed_.notify(loop_);
}

}  // namespace panal
