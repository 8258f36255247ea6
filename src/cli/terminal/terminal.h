// This side's terminal: its mode, its size, the keys that leave a container alone.
#pragma once
#include <termios.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal::cli {

/// While it lives every key goes to the program as it is typed.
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

/// What is typed until the line ends; `hidden`: a terminal does not show it.
std::string prompt_line(const std::string& prompt, bool hide_input);

struct TerminalSize {
  int rows = 0, columns = 0;
};
TerminalSize terminal_size();

/// "ctrl-p,ctrl-q", "a", "DEL" as bytes.
Result<std::string> parse_detach_keys(const std::string& text);

/// Lets typed bytes through, but for a sequence that was agreed on.
class DetachFilter {
 public:
  explicit DetachFilter(std::string keys) : keys_(std::move(keys)) {}
  /// What is meant for the program; true in `detached` when the sequence is complete.
  std::string filter(std::string_view input, bool& detached);

 private:
  std::string keys_;
  size_t matched_ = 0;
};

}  // namespace panal::cli
