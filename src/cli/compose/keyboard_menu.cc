#include "cli/compose/keyboard_menu.h"

#include <poll.h>
#include <unistd.h>

#include "cli/compose/log_printer.h"
#include "cli/terminal/terminal.h"
#include "client/config.h"
#include "compose/spec/scalars.h"

namespace panal::compose {

bool wants_menu(const cli::Args& args) {
  if (args.has("menu")) return args.on("menu");
  bool is_old = false;
  return truth_of(cli::environment("COMPOSE_MENU"), is_old).value_or(true);
}

Keys::Keys(bool are_wanted) {
  const std::string kind = cli::environment("TERM");
  if (!are_wanted || kind.empty() || kind == "dumb" || !::isatty(1)) return;
  if (::tcgetpgrp(0) != ::getpgrp() || ::tcgetattr(0, &before_) != 0) return;
  termios now = before_;
  now.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);  // Ctrl+C stays a signal
  are_read_ = ::tcsetattr(0, TCSANOW, &now) == 0;
}

char Keys::next() const {
  pollfd terminal{0, POLLIN, 0};
  char key = 0;
  if (!are_read_ || ::poll(&terminal, 1, 0) != 1 || ::read(0, &key, 1) != 1) return 0;
  return key;
}

void Keys::show(const std::string& text) const {
  // A line that goes on below itself could not be taken away again.
  const int columns = cli::screen_size().columns;
  if (are_read_) set_last_line(columns > static_cast<int>(text.size()) ? text : "");
}

void Keys::leave() {
  if (!are_read_) return;
  set_last_line("");
  ::tcsetattr(0, TCSANOW, &before_);
  are_read_ = false;
}

}  // namespace panal::compose
