// Controls the client's terminal: raw mode, prompts, its size and the detach key sequence.
#pragma once
#include <termios.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal::cli {

// Keeps stdin in raw mode for its lifetime, so that each key reaches the container as it is typed.
class RawTerminal {
 public:
  explicit RawTerminal(bool enable);
  ~RawTerminal() { restore(); }
  RawTerminal(const RawTerminal&) = delete;
  void restore();

 private:
  bool changed_ = false;
  termios saved_{};
};

// Prints the prompt and reads one line. With `hide_input`, a terminal does not echo it.
std::string prompt_line(const std::string& prompt, bool hide_input);

struct TerminalSize {
  int rows = 0, columns = 0;
};
// Returns the size of the first terminal among stdout, stdin and stderr, or zeros if there is none.
TerminalSize terminal_size();

// Converts a list such as "ctrl-p,ctrl-q", "a" or "DEL" to bytes.
Result<std::string> parse_detach_keys(const std::string& text);

// Passes input through until it contains the detach sequence.
class DetachFilter {
 public:
  explicit DetachFilter(std::string keys) : keys_(std::move(keys)) {}
  // Returns the bytes to forward, and sets `detached` when the sequence is complete.
  std::string filter(std::string_view input, bool& detached);

 private:
  std::string keys_;
  size_t matched_ = 0;
};

}  // namespace panal::cli
