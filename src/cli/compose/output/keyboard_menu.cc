#include "cli/compose/output/keyboard_menu.h"

#include <poll.h>
#include <unistd.h>

#include "cli/compose/output/log_printer.h"
#include "cli/terminal/terminal.h"
#include "client/config.h"
#include "compose/spec/scalars.h"

namespace panal::compose {

bool wants_menu(const cli::Args& args) {
  if (args.has("menu")) return args.get_bool("menu");
  // The parser sets this for spellings such as "yes", which are accepted here without a warning.
  bool is_legacy = false;
  return parse_yaml_bool(client::get_env("COMPOSE_MENU"), is_legacy).value_or(true);
}

KeyboardMenu::KeyboardMenu(bool enabled) {
  const std::string term = client::get_env("TERM");
  if (!enabled || term.empty() || term == "dumb" || !::isatty(1)) return;
  // A process outside the foreground process group would be stopped when it changes the terminal's settings.
  if (::tcgetpgrp(0) != ::getpgrp() || ::tcgetattr(0, &saved_termios_) != 0) return;
  termios raw = saved_termios_;
  raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);  // Ctrl+C still sends SIGINT.
  is_active_ = ::tcsetattr(0, TCSANOW, &raw) == 0;
}

char KeyboardMenu::read_key() const {
  pollfd terminal{0, POLLIN, 0};
  char key = 0;
  if (!is_active_ || ::poll(&terminal, 1, 0) != 1 || ::read(0, &key, 1) != 1) return 0;
  return key;
}

void KeyboardMenu::show(const std::string& text) const {
  // The menu is hidden if the terminal is too narrow, because a status line that wraps could not be erased.
  const int columns = cli::terminal_size().columns;
  if (is_active_) set_status_line(columns > static_cast<int>(text.size()) ? text : "");
}

void KeyboardMenu::restore_terminal() {
  if (!is_active_) return;
  set_status_line("");
  ::tcsetattr(0, TCSANOW, &saved_termios_);
  is_active_ = false;
}

}  // namespace panal::compose
