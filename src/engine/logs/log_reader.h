// Reads a container's log across its rotated files. It understands conmon's raw files (raw_log_files.h),
// which have the CRI format "2026-11-20T16:57:59.123456789+00:00 stdout F text", and Docker's JSON files
// (json_file_writer.h).
#pragma once
#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>

#include "base/fd.h"
#include "base/result.h"
#include "base/task.h"
#include "base/time.h"
#include "engine/logs/raw_log_files.h"
#include "io/loop.h"

namespace panal {

struct LogLine {
  WallTime time;
  int stream = 1;    // 1 is stdout, 2 is stderr
  std::string text;  // with the newline, if the process wrote one
};

// Parses a line of either format, without its newline. Returns nullopt if it is malformed.
std::optional<LogLine> parse_log_line(std::string_view line);

// Finds the start of the last `lines` lines that pass `filter`, searching backwards from the newest file. The
// chunks of one line count once.
class TailScan {
 public:
  TailScan(size_t lines, std::function<bool(const LogLine&)> filter)
      : lines_(lines), filter_(std::move(filter)) {}
  // Scans the next older file. Returns the offset in it at which the lines found so far begin.
  Result<size_t> scan(int fd);
  bool done() const { return done_; }

 private:
  size_t lines_, found_ = 0;
  std::function<bool(const LogLine&)> filter_;
  bool in_line_ = false;  // a later chunk was found, which a partial chunk belongs to
  bool done_ = false, newest_ = true;
};

// Reads a log line by line, from its oldest file or from a chosen start. It keeps its position when the log
// rotates, and starts the file again if somebody truncates it.
class LogReader {
 public:
  using Filter = std::function<bool(const LogLine&)>;
  using ListSegments = std::function<std::vector<LogSegment>()>;
  explicit LogReader(std::string path) : LogReader(path, [path] { return log_segments(path); }) {}
  // `path` is the active file. `list_segments` returns all files, oldest first, with stable numbers.
  LogReader(std::string path, ListSegments list_segments)
      : path_(std::move(path)), list_segments_(std::move(list_segments)) {}
  // Skips to the last `lines` lines. Call it before the first next().
  Task<Result<>> seek_tail(Loop& loop, size_t lines, Filter filter);
  // Skips to a point shortly before the first line of that time. Call it before the first next().
  Task<void> seek_time(Loop& loop, WallTime time);
  // Returns the next complete line of the open file, or nullopt at its current end.
  std::optional<LogLine> next();
  // Opens the following file after next() has reached the end, or the first file if none is open. It stays
  // with a rotated file that still has unread data. Returns false if there is no further file yet.
  Task<bool> advance(Loop& loop);

  // The file number and offset at which the next line begins.
  struct Position {
    uint64_t number = 0;
    size_t offset = 0;
  };
  Position position() const { return {number_, offset_ - (buffer_.size() - consumed_)}; }
  Task<void> seek(Loop& loop, Position position);

 private:
  bool was_truncated();
  bool fill();
  void rewind(size_t offset);
  Task<bool> open(Loop& loop, LogSegment segment, size_t offset);
  std::string path_;
  ListSegments list_segments_;
  Fd fd_;
  uint64_t number_ = 0;
  ino_t inode_ = 0;
  size_t offset_ = 0;
  std::string buffer_;
  size_t consumed_ = 0;
  std::string last_bytes_;  // the bytes before position(); empty until they are known
};

}  // namespace panal
