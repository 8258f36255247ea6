// Joins the chunks in which a task wrote its log lines, separately for stdout and stderr. Clients receive
// whole lines, or about 16 KiB of a longer one, as with Docker. After a reconnect, it skips the lines that it
// has already returned.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace panal {

// A chunk or a whole line of a task's log.
struct LogRecord {
  int64_t time = 0;  // Unix nanoseconds
  int stream = 1;    // 1 is stdout, and 2 is stderr
  std::string text;
  std::string details;  // the attributes for `--details`
};

class LogLineAssembler {
 public:
  // Returns the line if this chunk completes a new one. The line has the time of its first chunk.
  std::optional<LogRecord> add(LogRecord chunk);
  // Drops the partial lines after a broken connection, and returns the time to resume from: the start of the
  // oldest partial line, or else just after the last chunk. 0 means the beginning.
  int64_t rewind();
  // Returns an unterminated line with a newline added, because other tasks' lines follow it.
  std::optional<LogRecord> flush();

 private:
  struct StreamState {
    std::optional<LogRecord> partial_line;
    int64_t returned_until = 0;  // the time of the last chunk of the last returned line
    bool is_replaying = false;   // from rewind() until the first new line
  };

  std::map<int, StreamState> streams_;
  int64_t last_chunk_time_ = 0;
};

}  // namespace panal
