// Single keys that a user presses while a command shows what containers print.
#pragma once
#include <termios.h>

#include <string>

#include "cli/command/command.h"

namespace panal::compose {

/// None where there is no terminal, or another program has it.
class Keys {
 public:
  explicit Keys(bool are_wanted);
  ~Keys() { leave(); }
  Keys(const Keys&) = delete;
  Keys& operator=(const Keys&) = delete;

  bool are_read() const { return are_read_; }
  /// 0: nothing was pressed.
  char next() const;
  /// What they are for, below all that is printed.
  void show(const std::string& text) const;
  /// The terminal is as it was before.
  void leave();

 private:
  bool are_read_ = false;
  termios before_{};
};

/// --menu, else COMPOSE_MENU, else yes.
bool wants_menu(const cli::Args& args);

}  // namespace panal::compose
