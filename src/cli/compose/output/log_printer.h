// Prints container logs line by line, prefixed with the container name. Logs, warnings and progress reports
// take one lock, so lines from different threads never mix and the status line stays at the bottom.
#pragma once
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "base/time.h"
#include "client/frames.h"

namespace panal::compose {

// Sets the line that stays below all other output on a terminal, and returns the previous one. An empty text
// removes it.
std::string set_status_line(std::string text);

// Prints a warning to standard error, in the format of Docker Compose.
void warn(const std::string& text);
// Prints a line to standard output and flushes it. It does not take the output lock.
void print_line(const std::string& line);

// Gives the thread exclusive access to the output and hides the status line for the object's lifetime.
class OutputLock {
 public:
  OutputLock();
  ~OutputLock();
  OutputLock(const OutputLock&) = delete;
  OutputLock& operator=(const OutputLock&) = delete;
};

// Prints lines with name prefixes that are padded to the longest name so far and colored on a terminal. It is
// thread-safe.
class LogPrinter {
 public:
  LogPrinter(bool has_names, bool has_colors) : has_names_(has_names), has_colors_(has_colors) {}
  // Registers a container name: it gets a color, and all prefixes are padded to at least its length.
  void add(const std::string& name);
  // `line` has no trailing newline.
  void print(const std::string& name, std::string_view line, bool to_stderr);
  // Prints a line such as "web-1 exited with code 3".
  void print_exit(const std::string& name, int code, bool is_restarting);
  void print_blank_line();

 private:
  bool has_names_;
  bool has_colors_;
  size_t width_ = 0;
  std::map<std::string, std::string> colors_;
};

// Prints the lines of several logs in the order of time. Each log has a thread of its own, which waits while
// it is far ahead of the others.
class LogMerger {
 public:
  struct Line {
    WallTime time;
    std::string name, text;
    bool is_stderr = false;
  };
  LogMerger(LogPrinter& printer, size_t log_count) : printer_(printer), logs_(log_count) {}
  void add(size_t log, Line line);
  // Ends a log, and waits until all logs have ended and are printed.
  void finish(size_t log);

 private:
  struct Log {
    std::deque<Line> lines;
    bool has_ended = false;
    std::condition_variable can_continue;
  };
  void print_due_lines();

  LogPrinter& printer_;
  std::mutex mutex_;  // guards the members below
  std::vector<Log> logs_;
  bool is_done_ = false;
};

// Splits one container's log stream into lines. The stream is multiplexed unless the container has a TTY.
class LogDecoder {
 public:
  // Prints directly to standard output and standard error, with `prefix` and a bar before each line.
  explicit LogDecoder(std::string prefix);
  LogDecoder(std::string name, LogPrinter& printer, bool is_terminal);
  ~LogDecoder();
  LogDecoder(const LogDecoder&) = delete;
  LogDecoder& operator=(const LogDecoder&) = delete;
  void feed(std::string_view data);
  // Expects a timestamp before each message. `keep` selects whether it is also printed.
  void track_timestamps(bool keep);
  // Passes the lines to the merger instead of the printer. It needs track_timestamps().
  void merge_into(LogMerger& merger, size_t log);
  // LogFollower resumes a log after this time, so that it prints no line twice.
  WallTime last_timestamp() const { return last_timestamp_; }

 private:
  size_t record_timestamp(std::string_view text);
  void feed_message(std::string_view text, bool is_stderr);
  void feed_text(std::string_view text, bool is_stderr);
  void print(std::string_view line, bool is_stderr);

  std::string name_;
  LogPrinter* printer_ = nullptr;
  LogMerger* merger_ = nullptr;
  size_t merged_log_ = 0;
  bool is_terminal_ = false;
  bool tracks_timestamps_ = false;
  bool keeps_timestamps_ = true;
  WallTime last_timestamp_;
  client::FrameReader frames_;
  // The incomplete last lines of stdout (index 0) and stderr (index 1).
  std::string lines_[2];
};

}  // namespace panal::compose
