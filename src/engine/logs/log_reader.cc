#include "engine/logs/log_reader.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include "engine/logs/json_lines.h"

namespace panal {

std::optional<LogLine> parse_log_line(std::string_view line) {
  // A line of json-file is a JSON object, and one of conmon's raw log starts with a timestamp.
  if (line.starts_with('{')) return parse_json_line(line);
  const auto raw = split_log_line(line);
  if (!raw) return std::nullopt;
  const auto time = parse_rfc3339(raw->timestamp);
  if (!time) return std::nullopt;
  LogLine out{*time, raw->stream, std::string(raw->text)};
  if (raw->complete) out.text += '\n';
  return out;
}

// Enough for the timestamp at the end of a JSON line.
static constexpr size_t kComparedBytes = 64;

// Returns whether the file no longer has the bytes before the position. Its size would not tell, because it
// may have grown again. An unfinished line does not count, because the writer removes one after a full disk.
bool LogReader::was_truncated() {
  const size_t end = position().offset;
  std::string found(last_bytes_.empty() ? std::min(end, kComparedBytes) : last_bytes_.size(), '\0');
  const ssize_t n = ::pread(fd_.get(), found.data(), found.size(), static_cast<off_t>(end - found.size()));
  if (n < 0) return false;
  if (last_bytes_.empty()) last_bytes_ = found;
  return static_cast<size_t>(n) < found.size() || found != last_bytes_;
}

// Appends the next block of the open file to the buffer. Returns false at its current end.
bool LogReader::fill() {
  if (!fd_) return false;
  if (const size_t size = std::min(consumed_, kComparedBytes); size > 0)
    last_bytes_.assign(buffer_, consumed_ - size, size);
  if (was_truncated()) rewind(0);
  buffer_.erase(0, consumed_);
  consumed_ = 0;
  const size_t old = buffer_.size();
  buffer_.resize(old + 65536);
  const ssize_t n = ::pread(fd_.get(), buffer_.data() + old, 65536, static_cast<off_t>(offset_));
  buffer_.resize(old + static_cast<size_t>(n > 0 ? n : 0));
  offset_ += static_cast<size_t>(n > 0 ? n : 0);
  return n > 0;
}

std::optional<LogLine> LogReader::next() {
  for (;;) {
    const size_t end = buffer_.find('\n', consumed_);
    if (end == std::string::npos) {
      if (!fill()) return std::nullopt;
      continue;
    }
    auto line = parse_log_line(std::string_view(buffer_).substr(consumed_, end - consumed_));
    consumed_ = end + 1;
    if (line) return line;
  }
}

Task<bool> LogReader::open(Loop& loop, LogSegment segment, size_t offset) {
  const auto work = [&segment] { return open_segment(segment); };
  auto opened = segment.compressed ? co_await blocking(loop, work) : work();
  struct stat s{};
  if (!opened || ::fstat(opened->get(), &s) != 0) co_return false;  // deleted in the meantime
  fd_ = std::move(*opened);
  number_ = segment.number;
  // A compressed file is read from a temporary copy and is never the active file, which inode 0 stands for.
  inode_ = segment.compressed ? 0 : s.st_ino;
  rewind(offset);
  co_return true;
}

void LogReader::rewind(size_t offset) {
  offset_ = offset;
  buffer_.clear();
  consumed_ = 0;
  last_bytes_.clear();
}

Task<bool> LogReader::advance(Loop& loop) {
  struct stat active_file{};
  if (fd_ && inode_ != 0 && ::stat(path_.c_str(), &active_file) == 0 && active_file.st_ino == inode_)
    co_return false;  // it is still the active file
  // A listed file may be compressed or deleted before it is opened, so the listing is retried.
  for (int attempt = 0; attempt < 4; ++attempt) {
    const auto all = list_segments_();
    const auto after = std::ranges::find_if(all, [&](const LogSegment& s) {
      if (!fd_ || s.number > number_) return true;
      // After a rotation that the daemon missed, the active file has only a provisional number. Its successor
      // may get the same number, and is then recognized by its inode.
      struct stat now{};
      return s.number == number_ && s.active && inode_ != 0 && ::stat(s.path.c_str(), &now) == 0 &&
             now.st_ino != inode_;
    });
    if (after == all.end()) co_return false;
    if (fill()) co_return true;  // data written just before the rotation
    if (co_await open(loop, *after, 0)) co_return true;
  }
  co_return false;
}

Task<void> LogReader::seek(Loop& loop, Position position) {
  for (const auto& s : list_segments_())
    if (s.number == position.number && co_await open(loop, s, position.offset)) co_return;
  // That file was deleted, so reading continues with the next one, or else from the beginning.
  number_ = position.number;
  for (const auto& s : list_segments_())
    if (s.number > position.number && co_await open(loop, s, 0)) co_return;
  number_ = 0;
}

Task<Result<>> LogReader::seek_tail(Loop& loop, size_t lines, Filter filter) {
  TailScan scan(lines, std::move(filter));
  const auto all = list_segments_();
  for (size_t i = all.size(); i-- > 0 && !scan.done();) {
    if (!co_await open(loop, all[i], 0)) break;
    // The scan reads the whole file if few lines match, so it runs on the thread pool.
    const auto work = [&scan, fd = fd_.get()] { return scan.scan(fd); };
    CO_TRY(offset_, co_await blocking(loop, work, Lane::kLong));
  }
  co_return Result<>{};
}

// Lines are ordered by time unless the clock was set back. The search tolerates steps up to this size.
static constexpr Duration kClockStep = 60s;

// Finds the start of a line that precedes all lines from `time` on, by binary search.
static size_t find_time(int fd, WallTime time) {
  constexpr size_t kPrecisionBytes = 1 << 20, kBlockBytes = 256 << 10;
  size_t low = 0, high = static_cast<size_t>(std::max<off_t>(::lseek(fd, 0, SEEK_END), 0));
  std::string block(kBlockBytes, '\0');
  while (high - low > kPrecisionBytes) {
    const size_t middle = low + (high - low) / 2;
    const ssize_t n = ::pread(fd, block.data(), kBlockBytes, static_cast<off_t>(middle));
    const std::string_view text(block.data(), static_cast<size_t>(std::max<ssize_t>(n, 0)));
    // The probe is the first complete line in the block. `begin` wraps to 0 if the block has no newline.
    // Without a valid line, the search moves to the earlier half, so that it skips nothing.
    const size_t begin = text.find('\n') + 1, end = text.find('\n', begin);
    const auto line = begin == 0 || end == std::string::npos
                          ? std::nullopt
                          : parse_log_line(text.substr(begin, end - begin));
    if (line && line->time < time)
      low = middle + begin;
    else
      high = middle;
  }
  return low;
}

Task<void> LogReader::seek_time(Loop& loop, WallTime time) {
  for (const auto& s : list_segments_()) {
    struct stat now{};
    const bool known = ::stat(s.path.c_str(), &now) == 0;
    const WallTime written(std::chrono::seconds(now.st_mtim.tv_sec));
    // A rotated file that was last written before that time has no later lines.
    if (known && !s.active && written < time - kClockStep) continue;
    if (!co_await open(loop, s, 0)) continue;
    const auto work = [fd = fd_.get(), time] { return find_time(fd, time - kClockStep); };
    offset_ = co_await blocking(loop, work);
    co_return;
  }
}

// Reads blocks backwards and visits the line starts, newest first, until enough lines are found.
Result<size_t> TailScan::scan(int fd) {
  const off_t size = ::lseek(fd, 0, SEEK_END);
  const bool newest = std::exchange(newest_, false);
  if (lines_ == 0) {
    done_ = true;
    return static_cast<size_t>(size);
  }
  off_t block_end = size;
  std::string rest;    // from `block_end` to the first known line start
  off_t start = size;  // of the lines found so far
  while (block_end > 0) {
    const off_t from = block_end > 65536 ? block_end - 65536 : 0;
    std::string block(static_cast<size_t>(block_end - from), '\0');
    if (::pread(fd, block.data(), block.size(), from) < 0) return fail(sys_error(errno, "read", "log"));
    block += rest;
    size_t line_end = block.size();
    // The end of the newest file may be a line that is still being written, which is skipped.
    if (newest && block_end == size && !block.empty() && block.back() != '\n')
      line_end = block.rfind('\n') == std::string::npos ? 0 : block.rfind('\n') + 1;
    while (line_end > 0) {
      const size_t newline = line_end >= 2 ? block.rfind('\n', line_end - 2) : std::string::npos;
      // The line begins in an earlier block, so this part of it is carried over in `rest`.
      if (newline == std::string::npos && from > 0) break;
      const size_t line_start = newline == std::string::npos ? 0 : newline + 1;
      const auto line = parse_log_line(std::string_view(block).substr(line_start, line_end - line_start - 1));
      if (line && filter_(*line)) {
        const bool complete = line->text.ends_with('\n');
        // A complete chunk ends an earlier line. A partial one counts only if it is the newest chunk.
        if (complete || !in_line_) {
          if (found_ == lines_) {
            done_ = true;
            return static_cast<size_t>(start);
          }
          ++found_;
        }
        in_line_ = true;
        start = from + static_cast<off_t>(line_start);
      }
      line_end = line_start;
      if (line_start == 0) break;
    }
    rest = block.substr(0, line_end);
    block_end = from;
    if (from == 0) break;
  }
  return static_cast<size_t>(start);
}

}  // namespace panal
