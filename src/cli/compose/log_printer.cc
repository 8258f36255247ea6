#include "cli/compose/log_printer.h"

#include <algorithm>
#include <cstdio>
#include <mutex>

#include "cli/terminal/stdio.h"

namespace panal::compose {
namespace {

constexpr std::string_view kColors[] = {"36", "33", "32", "35", "34", "36;1", "33;1", "32;1", "35;1", "34;1"};
constexpr size_t kLongestLine = 1 << 20;  // then it is printed in pieces
constexpr size_t kTimestampLength = 30;   // RFC 3339 in UTC, with nine decimals
constexpr size_t kMessageLength = 16384;  // Daemons split longer lines.

std::mutex& printing() {
  static std::mutex mutex;
  return mutex;
}

std::string last_line;  // guarded by it

void show_last_line(const char* before) {
  std::fflush(stderr);
  std::fprintf(stdout, "%s%s", before, last_line.c_str());
  std::fflush(stdout);
}

}  // namespace

Printing::Printing() {
  printing().lock();
  if (last_line.empty()) return;
  std::fputs("\r\x1b[K", stdout);
  std::fflush(stdout);
}

Printing::~Printing() {
  if (!last_line.empty()) show_last_line("");
  printing().unlock();
}

std::string set_last_line(std::string text) {
  const std::lock_guard lock(printing());
  const bool there_is_one = !last_line.empty() || !text.empty();
  std::swap(last_line, text);
  if (there_is_one) show_last_line("\r\x1b[K");
  return text;
}

void Prefixes::add(const std::string& name) {
  const std::lock_guard lock(printing());
  width_ = std::max(width_, name.size());
  if (!colors_.contains(name)) colors_.emplace(name, kColors[colors_.size() % std::size(kColors)]);
}

void Prefixes::print(const std::string& name, std::string_view line, bool to_errors) {
  const Printing turn;
  std::string text;
  if (has_names_) {
    text = name;
    text.resize(std::max(width_, name.size()), ' ');
    text += "  | ";
    if (has_colors_) text = "\x1b[" + colors_[name] + "m" + text + "\x1b[0m";
  }
  text += line;
  cli::write_or_exit(to_errors ? 2 : 1, text + "\n");
}

void Prefixes::print_end(const std::string& name, int code, bool starts_again) {
  const Printing turn;
  cli::write_or_exit(
      1, name + " exited with code " + std::to_string(code) + (starts_again ? " (restarting)\n" : "\n"));
}

void Prefixes::print_blank() {
  const Printing turn;
  cli::write_or_exit(1, "\n");
}

Frames::Frames(std::string prefix) : name_(std::move(prefix)) {}
Frames::Frames(std::string name, Prefixes& prefixes, bool is_terminal)
    : name_(std::move(name)), prefixes_(&prefixes), is_terminal_(is_terminal) {}

Frames::~Frames() {
  for (const bool is_error : {false, true}) {
    if (!lines_[is_error].empty()) print(lines_[is_error], is_error);
  }
}

void Frames::take(std::string_view data) {
  if (is_terminal_) return take_text(data, false);
  buffer_ += data;
  size_t at = 0;
  while (buffer_.size() - at >= 8) {
    const auto byte = [&](size_t i) {
      return static_cast<size_t>(static_cast<unsigned char>(buffer_[at + i]));
    };
    const size_t length = byte(4) << 24 | byte(5) << 16 | byte(6) << 8 | byte(7);
    if (buffer_.size() - at - 8 < length) break;
    take_message(std::string_view(buffer_).substr(at + 8, length), byte(0) == 2);
    at += 8 + length;
  }
  buffer_.erase(0, at);
}

void Frames::track_timestamps(bool keeps) {
  tracks_timestamps_ = true;
  keeps_timestamps_ = keeps;
}

/// Records the timestamp at the start of `text`, and returns the number of bytes to remove.
size_t Frames::timestamp_length(std::string_view text) {
  if (!tracks_timestamps_ || text.size() <= kTimestampLength || text[kTimestampLength] != ' ') return 0;
  const auto time = parse_rfc3339(text.substr(0, kTimestampLength));
  if (!time) return 0;
  last_timestamp_ = std::max(last_timestamp_, *time);
  return keeps_timestamps_ ? 0 : kTimestampLength + 1;
}

// A long line arrives as several frames, each with a timestamp. A frame may also hold several lines.
void Frames::take_message(std::string_view text, bool is_error) {
  while (!text.empty()) {
    text.remove_prefix(timestamp_length(text));
    const size_t length = std::min(text.find('\n'), text.size() - 1) + 1;
    take_text(text.substr(0, length), is_error);
    text.remove_prefix(std::min(length, text.size()));
  }
}

void Frames::take_text(std::string_view text, bool is_error) {
  std::string& line = lines_[is_error];
  line += text;
  size_t at = 0;
  for (size_t end = line.find('\n'); end != std::string::npos; end = line.find('\n', at)) {
    print(std::string_view(line).substr(at, end - at), is_error);
    at = end + 1;
  }
  line.erase(0, at);
  if (line.size() > kLongestLine) {
    print(line, is_error);
    line.clear();
  }
}

void Frames::print(std::string_view line, bool is_error) {
  std::string stripped;
  if (is_terminal_ && tracks_timestamps_) {
    // A terminal's log has no frames: a timestamp begins each line and each further part of a long one.
    for (; !line.empty(); line.remove_prefix(std::min(line.size(), kMessageLength))) {
      line.remove_prefix(timestamp_length(line));
      stripped += line.substr(0, kMessageLength);
    }
    line = stripped;
  }
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (prefixes_) return prefixes_->print(name_, line, is_error);
  const Printing turn;
  std::fprintf(is_error ? stderr : stdout, "%s | %.*s\n", name_.c_str(), static_cast<int>(line.size()),
               line.data());
}

}  // namespace panal::compose
