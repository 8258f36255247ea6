// What containers print, line by line behind the name of who prints it.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "base/text.h"
#include "base/time.h"

namespace panal::compose {

/// Stands below all that is printed on the terminal until there is another; empty: nothing. The one before.
std::string set_status_line(std::string text);

/// While it lives nobody else prints, and the last line is out of the way.
class OutputLock {
 public:
  OutputLock();
  ~OutputLock();
  OutputLock(const OutputLock&) = delete;
  OutputLock& operator=(const OutputLock&) = delete;
};

/// Names as wide as the widest so far, each in its own colour on a terminal. One for a whole command; its
/// lines come from several threads.
class LogPrinter {
 public:
  LogPrinter(bool has_names, bool has_colors) : has_names_(has_names), has_colors_(has_colors) {}
  void add(const std::string& name);
  /// A whole line without its end.
  void print(const std::string& name, std::string_view line, bool to_stderr);
  /// "web-1 exited with code 3".
  void print_exit(const std::string& name, int code, bool is_restarting);
  /// For a user who wants room between what was and what comes.
  void print_blank_line();

 private:
  bool has_names_;
  bool has_colors_;
  size_t width_ = 0;
  std::map<std::string, std::string> colors_;
};

/// The engine's frames of one container: a stream's number, a length, text; or plain text of a terminal.
class LogDecoder {
 public:
  /// To standard output and error, each line behind `prefix` and a bar.
  explicit LogDecoder(std::string prefix);
  LogDecoder(std::string name, LogPrinter& printer, bool is_terminal);
  ~LogDecoder();
  LogDecoder(const LogDecoder&) = delete;
  LogDecoder& operator=(const LogDecoder&) = delete;
  void feed(std::string_view data);
  /// The daemon prefixes each message with a timestamp. `keeps`: whether it is printed.
  void track_timestamps(bool keep);
  WallTime last_timestamp() const { return last_timestamp_; }

 private:
  size_t timestamp_length(std::string_view text);
  void feed_message(std::string_view text, bool is_stderr);
  void feed_text(std::string_view text, bool is_stderr);
  void print(std::string_view line, bool is_stderr);

  std::string name_;
  LogPrinter* printer_ = nullptr;
  bool is_terminal_ = false;
  bool tracks_timestamps_ = false;
  bool keeps_timestamps_ = true;
  WallTime last_timestamp_;
  std::string buffer_;
  std::string lines_[2];
};

}  // namespace panal::compose
