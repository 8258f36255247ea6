// Reads the keyboard shortcuts of `compose up` while logs are printed, and restores the terminal afterwards.
#pragma once
#include <termios.h>

#include <string>

#include "cli/command/command.h"

namespace panal::compose {

// The menu is inactive without a terminal or when the process is in the background.
class KeyboardMenu {
 public:
  explicit KeyboardMenu(bool enabled);
  ~KeyboardMenu() { restore_terminal(); }
  KeyboardMenu(const KeyboardMenu&) = delete;
  KeyboardMenu& operator=(const KeyboardMenu&) = delete;

  bool is_active() const { return is_active_; }
  // Returns the key that was pressed, or 0. It does not block.
  char read_key() const;
  // Shows the menu text in the status line below the logs.
  void show(const std::string& text) const;
  void restore_terminal();

 private:
  bool is_active_ = false;
  termios saved_termios_{};
};

// Reads --menu, then COMPOSE_MENU. The default is true.
bool wants_menu(const cli::Args& args);

}  // namespace panal::compose
