#include "cli/compose/output/log_printer.h"

#include <algorithm>
#include <cstdio>
#include <mutex>

#include "cli/terminal/stdio.h"

namespace panal::compose {
namespace {

// The ANSI codes for cyan, yellow, green, magenta and blue, and then their bold variants.
constexpr std::string_view kColors[] = {"36", "33", "32", "35", "34", "36;1", "33;1", "32;1", "35;1", "34;1"};
constexpr size_t kMaxLineBytes = 1 << 20;  // a longer line is printed in chunks
constexpr size_t kTimestampLength = 30;    // RFC 3339 in UTC, with nine decimals
constexpr size_t kMessageLength = 16384;   // Daemons split longer lines.
constexpr size_t kMaxQueuedLogLines = 128;

std::mutex& output_mutex() {
  static std::mutex mutex;
  return mutex;
}

std::string status_line;  // guarded by output_mutex()

// Prints the status line after the escape sequence `prefix`. The caller holds output_mutex().
void draw_status_line(const char* prefix) {
  std::fflush(stderr);
  std::fprintf(stdout, "%s%s", prefix, status_line.c_str());
  std::fflush(stdout);
}

}  // namespace

OutputLock::OutputLock() {
  output_mutex().lock();
  if (status_line.empty()) return;
  // The escape sequence erases the status line, which the destructor draws again.
  std::fputs("\r\x1b[K", stdout);
  std::fflush(stdout);
}

OutputLock::~OutputLock() {
  if (!status_line.empty()) draw_status_line("");
  output_mutex().unlock();
}

std::string set_status_line(std::string text) {
  const std::lock_guard lock(output_mutex());
  const bool needs_redraw = !status_line.empty() || !text.empty();
  std::swap(status_line, text);
  if (needs_redraw) draw_status_line("\r\x1b[K");
  return text;
}

void warn(const std::string& text) {
  std::string quoted;
  for (const char c : text) quoted += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
  const WallTime now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const std::string time = rfc3339(std::chrono::floor<std::chrono::seconds>(now));
  const OutputLock output_lock;
  std::fprintf(stderr, "time=\"%s\" level=warning msg=\"%s\"\n", time.c_str(), quoted.c_str());
}

void print_line(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

void LogPrinter::add(const std::string& name) {
  const std::lock_guard lock(output_mutex());
  width_ = std::max(width_, name.size());
  if (!colors_.contains(name)) colors_.emplace(name, kColors[colors_.size() % std::size(kColors)]);
}

void LogPrinter::print(const std::string& name, std::string_view line, bool to_stderr) {
  const OutputLock output_lock;
  std::string text;
  if (has_names_) {
    text = name;
    text.resize(std::max(width_, name.size()), ' ');
    text += "  | ";
    if (has_colors_) text = "\x1b[" + colors_[name] + "m" + text + "\x1b[0m";
  }
  text += line;
  cli::write_or_exit(to_stderr ? 2 : 1, text + "\n");
}

void LogPrinter::print_exit(const std::string& name, int code, bool is_restarting) {
  const OutputLock output_lock;
  cli::write_or_exit(
      1, name + " exited with code " + std::to_string(code) + (is_restarting ? " (restarting)\n" : "\n"));
}

void LogPrinter::print_blank_line() {
  const OutputLock output_lock;
  cli::write_or_exit(1, "\n");
}

void LogMerger::add(size_t log, Line line) {
  std::unique_lock lock(mutex_);
  Log& own = logs_[log];
  own.lines.push_back(std::move(line));
  print_due_lines();
  own.can_continue.wait(lock, [&own] { return own.lines.size() < kMaxQueuedLogLines; });
}

void LogMerger::finish(size_t log) {
  std::unique_lock lock(mutex_);
  logs_[log].has_ended = true;
  print_due_lines();
  logs_[log].can_continue.wait(lock, [this] { return is_done_; });
}

// The oldest line is known only while each log has a line or has ended. The caller holds mutex_.
void LogMerger::print_due_lines() {
  for (;;) {
    Log* oldest = nullptr;
    for (Log& log : logs_) {
      if (log.lines.empty() && !log.has_ended) return;
      if (!log.lines.empty() && (!oldest || log.lines.front().time < oldest->lines.front().time))
        oldest = &log;
    }
    if (!oldest) break;
    const Line& line = oldest->lines.front();
    printer_.print(line.name, line.text, line.is_stderr);
    oldest->lines.pop_front();
    if (oldest->lines.size() == kMaxQueuedLogLines / 2) oldest->can_continue.notify_one();
  }
  is_done_ = true;
  for (Log& log : logs_) log.can_continue.notify_one();
}

LogDecoder::LogDecoder(std::string prefix) : name_(std::move(prefix)) {}
LogDecoder::LogDecoder(std::string name, LogPrinter& printer, bool is_terminal)
    : name_(std::move(name)), printer_(&printer), is_terminal_(is_terminal) {}

LogDecoder::~LogDecoder() {
  // A last line without a newline is still buffered.
  for (const bool is_stderr : {false, true}) {
    if (!lines_[is_stderr].empty()) print(lines_[is_stderr], is_stderr);
  }
}

void LogDecoder::feed(std::string_view data) {
  if (is_terminal_) return feed_text(data, /*is_stderr=*/false);
  while (const auto frame = frames_.next_frame(data))
    feed_message(frame->payload, frame->stream == client::StreamId::kStderr);
}

void LogDecoder::track_timestamps(bool keep) {
  tracks_timestamps_ = true;
  keeps_timestamps_ = keep;
}

void LogDecoder::merge_into(LogMerger& merger, size_t log) {
  merger_ = &merger;
  merged_log_ = log;
}

// Records the timestamp at the start of `text`, and returns the number of bytes to remove.
size_t LogDecoder::record_timestamp(std::string_view text) {
  if (!tracks_timestamps_ || text.size() <= kTimestampLength || text[kTimestampLength] != ' ') return 0;
  const auto time = parse_rfc3339(text.substr(0, kTimestampLength));
  if (!time) return 0;
  last_timestamp_ = std::max(last_timestamp_, *time);
  return keeps_timestamps_ ? 0 : kTimestampLength + 1;
}

// Handles the payload of one frame, line by line, because each line can start with a timestamp. A long line
// arrives as several frames, each with its own timestamp.
void LogDecoder::feed_message(std::string_view text, bool is_stderr) {
  while (!text.empty()) {
    text.remove_prefix(record_timestamp(text));
    // The length includes the newline, or covers the rest of the text if there is none.
    const size_t length = std::min(text.find('\n'), text.size() - 1) + 1;
    feed_text(text.substr(0, length), is_stderr);
    text.remove_prefix(std::min(length, text.size()));
  }
}

// Prints the complete lines in `text`, and buffers the incomplete last one for the next call.
void LogDecoder::feed_text(std::string_view text, bool is_stderr) {
  std::string& line = lines_[is_stderr];
  line += text;
  size_t pos = 0;
  for (size_t end = line.find('\n'); end != std::string::npos; end = line.find('\n', pos)) {
    print(std::string_view(line).substr(pos, end - pos), is_stderr);
    pos = end + 1;
  }
  line.erase(0, pos);
  // Output without newlines must not grow the buffer without limit.
  if (line.size() > kMaxLineBytes) {
    print(line, is_stderr);
    line.clear();
  }
}

void LogDecoder::print(std::string_view line, bool is_stderr) {
  std::string stripped;
  if (is_terminal_ && tracks_timestamps_) {
    // A terminal's log has no frames: a timestamp begins each line and each further part of a long one.
    for (; !line.empty(); line.remove_prefix(std::min(line.size(), kMessageLength))) {
      line.remove_prefix(record_timestamp(line));
      stripped += line.substr(0, kMessageLength);
    }
    line = stripped;
  }
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (merger_) return merger_->add(merged_log_, {last_timestamp_, name_, std::string(line), is_stderr});
  if (printer_) return printer_->print(name_, line, is_stderr);
  const OutputLock output_lock;
  std::fprintf(is_stderr ? stderr : stdout, "%s | %.*s\n", name_.c_str(), static_cast<int>(line.size()),
               line.data());
  // A watch runs until it is interrupted, so a pipe would not get the line in time.
  std::fflush(stdout);
}

}  // namespace panal::compose
