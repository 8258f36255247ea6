// Single keys that a user presses while a command shows what containers print.
#pragma once
#include <termios.h>

#include <string>

#include "cli/command/command.h"

namespace panal::compose {

/// None where there is no terminal, or another program has it.
class KeyboardMenu {
 public:
  explicit KeyboardMenu(bool enabled);
  ~KeyboardMenu() { restore_terminal(); }
  KeyboardMenu(const KeyboardMenu&) = delete;
  KeyboardMenu& operator=(const KeyboardMenu&) = delete;

  bool is_active() const { return is_active_; }
  /// 0: nothing was pressed.
  char read_key() const;
  /// What they are for, below all that is printed.
  void show(const std::string& text) const;
  /// The terminal is as it was before.
  void restore_terminal();

 private:
  bool is_active_ = false;
  termios saved_termios_{};
};

/// --menu, else COMPOSE_MENU, else yes.
bool wants_menu(const cli::Args& args);

}  // namespace panal::compose
