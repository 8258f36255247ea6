// A few megabytes of a log, in the form in which they are searched and retained. It does no I/O.
//
// The stored form is two zstd frames: the text, and then the stamps. A search thus needs no parser, and
// decompresses the stamps only after a match.
#pragma once
#include <memory>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace re2 {
class RE2;
}

namespace panal::history {

constexpr size_t kChunkBytes = 2 << 20;  // of the log file that it is made from

struct LineStamp {
  WallTime time;
  bool is_stderr = false;
};

struct LogChunk {
  std::string text;               // Each line ends with a newline.
  std::vector<LineStamp> stamps;  // one for each line

  void add(LineStamp stamp, std::string_view line);
};

Result<std::string> compress_chunk(const LogChunk& chunk);
// Reuses the memory of `text`.
Result<> decompress_text(std::string_view stored, std::string& text);
Result<std::vector<LineStamp>> decompress_stamps(std::string_view stored);

struct LineMatch {
  size_t index = 0;
  std::string_view text;
};

// An RE2 expression, which is applied to each line by itself.
class LinePattern {
 public:
  static Result<LinePattern> parse(const std::string& pattern);
  // `text` is that of a chunk.
  std::vector<LineMatch> find_lines(std::string_view text) const;

 private:
  // Returns the position of the first match from `start` on, or npos.
  size_t find(std::string_view text, size_t start) const;

  std::string literal_;
  std::shared_ptr<const re2::RE2> expression_;  // null for a literal, which memmem() finds faster
};

}  // namespace panal::history
