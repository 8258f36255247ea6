// Between this side's stdin, stdout and stderr and a program in a container.
#pragma once
#include <functional>

#include "cli/terminal/signals.h"
#include "client/client.h"

namespace panal::cli {

struct Talk {
  bool sends_input = false;
  bool terminal = false;         // the program has one
  std::string detach_keys = {};  // as bytes; empty: nothing leaves
  Signals::Which signals = Signals::Which::kSize;
  std::function<void(int)> on_signal = {};  // without it INT and TERM end as they always do
  std::function<void()> on_resize = {};
};

enum class TalkEnd { kClosed, kDetached };

/// Until the program's output ends or the user leaves it alone. An error is the engine's own.
Result<TalkEnd> talk(Stream stream, const Talk& wish);

/// Tells the engine the size of this side's terminal; a program that just starts may need some tries. `more`:
/// rows and columns that it does not have.
void send_size(Engine& engine, const std::string& path, int tries, int more = 0);

}  // namespace panal::cli
