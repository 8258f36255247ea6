#include "cli/terminal/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>

#include "base/text.h"

namespace panal::cli {

RawTerminal::RawTerminal(bool enable) {
  if (!enable || ::tcgetattr(0, &saved_) != 0) return;
  termios raw = saved_;
  ::cfmakeraw(&raw);
  changed_ = ::tcsetattr(0, TCSANOW, &raw) == 0;
}

void RawTerminal::restore() {
  if (changed_) ::tcsetattr(0, TCSANOW, &saved_);
  changed_ = false;
}

std::string prompt_line(const std::string& prompt, bool hide_input) {
  std::printf("%s", prompt.c_str());
  std::fflush(stdout);
  termios saved{};
  const bool is_hidden = hide_input && ::tcgetattr(0, &saved) == 0;
  if (is_hidden) {
    termios no_echo = saved;
    no_echo.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(0, TCSANOW, &no_echo);
  }
  std::string line;
  for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) line += static_cast<char>(c);
  if (is_hidden) {
    ::tcsetattr(0, TCSANOW, &saved);
    std::puts("");
  }
  return line;
}

TerminalSize terminal_size() {
  winsize size{};
  for (const int fd : {1, 0, 2})
    if (::ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) return {size.ws_row, size.ws_col};
  return {};
}

Result<std::string> parse_detach_keys(const std::string& text) {
  std::string out;
  for (const auto& key : split(text, ',')) {
    // In ASCII, ctrl-a to ctrl-z are 1 to 26, ctrl-@ is 0, and ctrl-[ to ctrl-_ are 27 to 31.
    constexpr std::string_view kControlSymbols = "@[\\]^_";
    if (key.size() == 1) {
      out += key;
    } else if (key == "DEL") {
      out += '\x7f';
    } else if (key.size() == 6 && key.starts_with("ctrl-") && key[5] >= 'a' && key[5] <= 'z') {
      out += static_cast<char>(key[5] - 'a' + 1);
    } else if (key.size() == 6 && key.starts_with("ctrl-") && kControlSymbols.contains(key[5])) {
      out += static_cast<char>(key[5] == '@' ? 0 : 27 + static_cast<int>(kControlSymbols.find(key[5])) - 1);
    } else {
      return fail(Code::kInvalid, "invalid detach keys (" + text + "): Unknown character: '" + key + "'");
    }
  }
  return out;
}

// Bytes that may begin the sequence are held back, also across calls. `matched_` counts them.
std::string DetachFilter::filter(std::string_view input, bool& detached) {
  if (keys_.empty()) return std::string(input);
  std::string out;
  for (const char c : input) {
    if (c == keys_[matched_]) {
      if (++matched_ < keys_.size()) continue;
      detached = true;
      return out;
    }
    out.append(keys_, 0, matched_);  // The held-back prefix was ordinary input.
    // The byte that has broken the match may begin a new one.
    matched_ = c == keys_[0] ? 1 : 0;
    if (matched_ == 0) out += c;
    if (keys_.size() == 1 && matched_ == 1) {
      detached = true;
      return out;
    }
  }
  return out;
}

}  // namespace panal::cli
