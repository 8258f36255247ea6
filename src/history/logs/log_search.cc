#include "history/logs/log_search.h"

#include <algorithm>
#include <ranges>

#include "base/text.h"

namespace panal::history {

// Together with their names, the lines must fit into one RPC message.
static constexpr size_t kMaxFoundBytes = 512 << 10;
// conmon gives one time to all lines that it reads at once, which are at most 8 KiB.
static constexpr int64_t kMaxLinesWithOneTime = 8192;
static constexpr size_t kMaxGapsOfSearch = 5;

bool keep_newest(std::vector<FoundLine>& lines, int64_t limit) {
  std::ranges::stable_sort(lines, std::greater(), &FoundLine::time);
  size_t bytes = 0;
  for (auto line = lines.begin(); line != lines.end(); ++line) {
    const int64_t count = line - lines.begin();
    const bool is_full = count >= limit || bytes > kMaxFoundBytes;
    const bool can_overflow = count < limit + kMaxLinesWithOneTime && bytes < 2 * kMaxFoundBytes;
    if (is_full && (count == 0 || line->time != (line - 1)->time || !can_overflow)) {
      lines.erase(line, lines.end());
      return true;
    }
    bytes += line->text.size();
  }
  return false;
}

void LogSearch::add_gap(const LogOrigin& origin, const Error& error) {
  if (report_.gaps.size() < kMaxGapsOfSearch)
    report_.gaps.push_back(
        {"", "a part of the log of " + origin.container + " is missing: " + error.message});
}

bool LogSearch::should_read(WallTime newest) {
  if (has_given_up_ || newest < query_.since) return false;
  const bool is_full = report_.is_truncated || std::ssize(report_.lines) >= query_.limit;
  if (is_full && !report_.lines.empty() && newest < report_.lines.back().time) {
    report_.is_truncated = true;
    return false;
  }
  has_given_up_ = is_overdue_();
  if (has_given_up_) report_.gaps.push_back({"", "the search has taken too long: choose a shorter period"});
  return !has_given_up_;
}

void LogSearch::collect(const LogOrigin& origin, const std::vector<LineMatch>& matches,
                        const std::vector<LineStamp>& stamps) {
  std::vector<FoundLine>& lines = report_.lines;
  // Once older lines were dropped, the result must end where it does.
  const WallTime oldest = report_.is_truncated && !lines.empty() ? lines.back().time : WallTime::min();
  int64_t count = 0;
  for (const LineMatch& match : std::views::reverse(matches)) {
    if (match.index >= stamps.size()) continue;
    const LineStamp& stamp = stamps[match.index];
    if (!query_.covers(stamp.time) || stamp.time < oldest) continue;
    if (count++ >= query_.limit && stamp.time < lines.back().time) {
      report_.is_truncated = true;
      break;
    }
    lines.push_back({origin.workload, origin.container, stamp.time, stamp.is_stderr, to_utf8(match.text)});
  }
  if (count > 0) report_.is_truncated |= keep_newest(lines, query_.limit);
}

Result<> LogSearch::search_files(OpenLog& log, const std::string& temporary_directory) {
  for (OpenLogFile& file : std::views::reverse(log.files)) {
    WallTime newest = file.modified;
    if (!should_read(newest)) continue;
    TRYV(file.decompress(temporary_directory));
    for (size_t index = file.chunk_count(); index-- > 0 && should_read(newest);) {
      ChunkReader reader;
      TRYV(reader.read(file, index));
      reader.finish();
      const LogChunk chunk = reader.take();
      collect(log.origin, pattern_.find_lines(chunk.text), chunk.stamps);
      if (!chunk.stamps.empty()) newest = chunk.stamps.front().time;
    }
    file.fd.reset();
  }
  return {};
}

void LogSearch::search(OpenLog log, const std::string& temporary_directory) {
  if (const auto searched = search_files(log, temporary_directory); !searched)
    add_gap(log.origin, searched.error());
}

Result<> LogSearch::search_chunk(const ChunkFile& chunk) {
  TRY(const std::string stored, read_file(chunk.path));
  TRYV(decompress_text(stored, text_));
  const std::vector<LineMatch> matches = pattern_.find_lines(text_);
  if (matches.empty()) return {};
  TRY(const std::vector<LineStamp> stamps, decompress_stamps(stored));
  collect(chunk.origin, matches, stamps);
  return {};
}

void LogSearch::search(std::vector<ChunkFile> chunks) {
  std::ranges::sort(chunks, std::greater(),
                    [](const ChunkFile& chunk) { return std::pair(chunk.newest, chunk.number); });
  for (const ChunkFile& chunk : chunks) {
    if (chunk.oldest >= query_.until || !should_read(chunk.newest)) continue;
    if (const auto searched = search_chunk(chunk); !searched) add_gap(chunk.origin, searched.error());
  }
}

}  // namespace panal::history
