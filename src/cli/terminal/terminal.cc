#include "cli/terminal/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>

#include "base/text.h"

namespace panal::cli {

RawTerminal::RawTerminal(bool wanted) {
  if (!wanted || ::tcgetattr(0, &before_) != 0) return;
  termios raw = before_;
  ::cfmakeraw(&raw);
  changed_ = ::tcsetattr(0, TCSANOW, &raw) == 0;
}

void RawTerminal::restore() {
  if (changed_) ::tcsetattr(0, TCSANOW, &before_);
  changed_ = false;
}

std::string ask(const std::string& question, bool hidden) {
  std::printf("%s", question.c_str());
  std::fflush(stdout);
  termios before{};
  const bool hides = hidden && ::tcgetattr(0, &before) == 0;
  if (hides) {
    termios quiet = before;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(0, TCSANOW, &quiet);
  }
  std::string answer;
  for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) answer += static_cast<char>(c);
  if (hides) {
    ::tcsetattr(0, TCSANOW, &before);
    std::puts("");
  }
  return answer;
}

ScreenSize screen_size() {
  winsize size{};
  for (const int fd : {1, 0, 2})
    if (::ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) return {size.ws_row, size.ws_col};
  return {};
}

Result<std::string> parse_keys(const std::string& text) {
  std::string out;
  for (const auto& key : split(text, ',')) {
    constexpr std::string_view kSigns = "@[\\]^_";
    if (key.size() == 1) {
      out += key;
    } else if (key == "DEL") {
      out += '\x7f';
    } else if (key.size() == 6 && key.starts_with("ctrl-") && key[5] >= 'a' && key[5] <= 'z') {
      out += static_cast<char>(key[5] - 'a' + 1);
    } else if (key.size() == 6 && key.starts_with("ctrl-") && kSigns.contains(key[5])) {
      out += static_cast<char>(key[5] == '@' ? 0 : 27 + static_cast<int>(kSigns.find(key[5])) - 1);
    } else {
      return fail(Code::kInvalid, "invalid detach keys (" + text + "): Unknown character: '" + key + "'");
    }
  }
  return out;
}

std::string DetachKeys::filter(std::string_view typed, bool& detached) {
  if (keys_.empty()) return std::string(typed);
  std::string out;
  for (const char c : typed) {
    if (c == keys_[seen_]) {
      if (++seen_ < keys_.size()) continue;
      detached = true;
      return out;
    }
    out.append(keys_, 0, seen_);  // it was no sequence after all
    seen_ = c == keys_[0] ? 1 : 0;
    if (seen_ == 0) out += c;
    if (keys_.size() == 1 && seen_ == 1) {
      detached = true;
      return out;
    }
  }
  return out;
}

}  // namespace panal::cli
