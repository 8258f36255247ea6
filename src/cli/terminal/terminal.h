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
  explicit RawTerminal(bool wanted);
  ~RawTerminal() { restore(); }
  RawTerminal(const RawTerminal&) = delete;
  void restore();

 private:
  bool changed_ = false;
  termios before_{};
};

/// What is typed until the line ends; `hidden`: a terminal does not show it.
std::string ask(const std::string& question, bool hidden);

struct ScreenSize {
  int rows = 0, columns = 0;
};
ScreenSize screen_size();

/// "ctrl-p,ctrl-q", "a", "DEL" as bytes.
Result<std::string> parse_keys(const std::string& text);

/// Lets typed bytes through, but for a sequence that was agreed on.
class DetachKeys {
 public:
  explicit DetachKeys(std::string keys) : keys_(std::move(keys)) {}
  /// What is meant for the program; true in `detached` when the sequence is complete.
  std::string filter(std::string_view typed, bool& detached);

 private:
  std::string keys_;
  size_t seen_ = 0;
};

}  // namespace panal::cli
