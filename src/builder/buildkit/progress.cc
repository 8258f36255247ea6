#include "builder/buildkit/progress.h"

#include "base/text.h"

namespace panal {

static constexpr size_t kMaxRecordedBytes = 4 << 20;  // for the build history
static constexpr Duration kReaderTimeout = 2s;        // for a client that has stopped reading

// ---- Reader

// At the end of the stream, it sets `reader_finished_`, for which close() waits.
Task<std::optional<std::string>> BuildKitProgress::next() {
  has_reader_ = true;
  while (pending_bytes_ == 0 && !closed_ && !reader_finished_) (void)co_await changed_.wait(loop_);
  if (pending_bytes_ == 0 || reader_finished_) {
    reader_finished_ = true;
    changed_.notify(loop_);
    co_return std::nullopt;
  }
  co_return take_pending();
}

// Empties the buffer and returns it as one message, which is also recorded for the build history.
std::string BuildKitProgress::take_pending() {
  std::string out = pending_.SerializeAsString();
  pending_.Clear();
  pending_bytes_ = 0;
  if (recorded_bytes_ < kMaxRecordedBytes) recorded.push_back(out);
  recorded_bytes_ += out.size();
  changed_.notify(loop_);
  return out;
}

void BuildKitProgress::abandon() {
  reader_finished_ = true;
  changed_.notify(loop_);
}

Task<void> BuildKitProgress::close() {
  closed_ = true;
  changed_.notify(loop_);
  co_await changed_.wait_until(loop_, [this] { return reader_finished_; }, kReaderTimeout);
  // Messages that the reader has not received are still recorded for the build history.
  if (pending_bytes_ > 0) (void)take_pending();
}

// ---- Vertexes

buildkit::Time to_proto_time(WallTime time) {
  const auto nanoseconds = time.time_since_epoch().count();
  buildkit::Time out;
  out.set_seconds(nanoseconds / 1'000'000'000);
  out.set_nanos(static_cast<int32_t>(nanoseconds % 1'000'000'000));
  return out;
}

// Queues the complete state of a running vertex for the reader, as every update must carry all of it.
buildkit::Vertex& BuildKitProgress::queue_vertex_update(const std::string& id) {
  pending_bytes_ += 64;
  changed_.notify(loop_);
  buildkit::Vertex& update = *pending_.add_vertexes();
  update = running_[id];
  return update;
}

std::string BuildKitProgress::start_vertex(const std::string& name) {
  const std::string id = ref_ + "-" + std::to_string(++vertex_count_);
  buildkit::Vertex& vertex = running_[id];
  vertex.set_digest(id);
  vertex.set_name(to_utf8(name));
  ++counts.started;
  *vertex.mutable_started() = now();
  queue_vertex_update(id);
  return id;
}

void BuildKitProgress::report_status(const std::string& vertex, const std::string& id, int64_t current,
                                     int64_t total, bool completed) {
  const auto [started, fresh] = status_start_times_.try_emplace(vertex + " " + id, now());
  buildkit::VertexStatus& s = *pending_.add_statuses();
  s.set_id(to_utf8(id));
  s.set_vertex(vertex);
  s.set_current(current);
  s.set_total(total);
  *s.mutable_time() = now();
  *s.mutable_started() = started->second;
  if (completed) *s.mutable_completed() = now();
  if (completed) status_start_times_.erase(started);
  pending_bytes_ += 64;
  changed_.notify(loop_);
}

void BuildKitProgress::report_layer(const std::string& vertex, const std::string& prefix,
                                    const ProgressLine& line) {
  const bool is_final = line.kind == ProgressLine::Kind::kLayerDone;
  // Only the lines about a layer's transferred bytes and its completion are shown.
  if (!line.id.empty() && (line.total > 0 || is_final))
    report_status(vertex, prefix + " " + line.id, line.current, line.total, is_final);
}

void BuildKitProgress::finish_vertex(const std::string& id, const std::string& error) {
  const auto it = running_.find(id);
  if (it == running_.end()) return;
  *it->second.mutable_completed() = now();
  ++counts.completed;
  counts.cached += it->second.cached();
  if (!error.empty()) it->second.set_error(to_utf8(error));
  queue_vertex_update(id);
  // warn() sends the first vertex again together with the lint warnings.
  if (id == first_vertex_id()) finished_first_vertex_ = std::move(it->second);
  running_.erase(it);
}

void BuildKitProgress::warn(const std::vector<LintWarning>& warnings, const DockerfileText& source) {
  // Docker's client prints warnings only together with an update of their vertex. It may have printed the
  // completion of this vertex already, so that update is sent again.
  if (finished_first_vertex_) *pending_.add_vertexes() = *finished_first_vertex_;
  for (const auto& w : warnings) {
    buildkit::VertexWarning& warning = *pending_.add_warnings();
    warning.set_vertex(first_vertex_id());
    warning.set_level(1);
    warning.set_text(to_utf8(w.rule + ": " + w.text + " (line " + std::to_string(w.line) + ")"));
    warning.add_detail(w.description);
    warning.set_url(w.url());
    warning.mutable_source()->set_filename(source.name);
    warning.mutable_source()->set_data(source.text);
    buildkit::Range& range = *warning.add_ranges();
    range.mutable_start()->set_line(w.line);
    range.mutable_end()->set_line(source.last_line_of(w.line));
    ++counts.warnings;
    pending_bytes_ += 64;
  }
  changed_.notify(loop_);
}

void BuildKitProgress::warn(const std::string& vertex, const std::string& text) {
  buildkit::VertexWarning& w = *pending_.add_warnings();
  w.set_vertex(vertex);
  w.set_level(1);
  w.set_text(to_utf8(text));
  ++counts.warnings;
  pending_bytes_ += 64;
  changed_.notify(loop_);
}

void BuildKitProgress::mark_cached(const std::string& vertex) {
  if (const auto it = running_.find(vertex); it != running_.end()) it->second.set_cached(true);
}

Task<void> BuildKitProgress::log(const std::string& vertex, int stream, std::string data) {
  while (has_reader_ && !reader_finished_ && is_full()) (void)co_await changed_.wait(loop_);
  if (is_full()) co_return;  // there is no reader
  buildkit::VertexLog& log = *pending_.add_logs();
  log.set_vertex(vertex);
  *log.mutable_time() = now();
  log.set_stream(stream);
  pending_bytes_ += 64 + data.size();
  log.set_text(std::move(data));
  changed_.notify(loop_);
}

}  // namespace panal
