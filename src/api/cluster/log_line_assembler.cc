#include "api/cluster/log_line_assembler.h"

#include <algorithm>
#include <utility>

namespace panal {

static constexpr size_t kMaxAssembledLineBytes = 16 << 10;

std::optional<LogRecord> LogLineAssembler::add(LogRecord chunk) {
  last_chunk_time_ = chunk.time;
  StreamState& stream = streams_[chunk.stream];
  // The node resends both streams from one point in time, which can precede lines that were returned. A chunk
  // at exactly `returned_until` may start the next line, so it is skipped only if it ends a line.
  if (stream.is_replaying && chunk.time < stream.returned_until) return std::nullopt;
  if (stream.is_replaying && chunk.time == stream.returned_until && chunk.text.ends_with('\n'))
    return std::nullopt;

  auto& line = stream.partial_line;
  if (line)
    line->text += chunk.text;
  else
    line = std::move(chunk);
  if (!line->text.ends_with('\n') && line->text.size() < kMaxAssembledLineBytes) return std::nullopt;
  stream.returned_until = last_chunk_time_;
  stream.is_replaying = false;
  return std::exchange(line, std::nullopt);
}

int64_t LogLineAssembler::rewind() {
  int64_t from = last_chunk_time_ ? last_chunk_time_ + 1 : 0;
  for (auto& [number, stream] : streams_) {
    if (stream.partial_line) from = std::min(from, stream.partial_line->time);
    stream.partial_line.reset();
    stream.is_replaying = true;
  }
  // If the reconnect fails, the next call must return the same time, or the dropped chunks would be lost.
  if (from) last_chunk_time_ = from - 1;
  return from;
}

std::optional<LogRecord> LogLineAssembler::flush() {
  for (auto& [number, stream] : streams_) {
    if (!stream.partial_line) continue;
    stream.partial_line->text += '\n';
    return std::exchange(stream.partial_line, std::nullopt);
  }
  return std::nullopt;
}

}  // namespace panal
