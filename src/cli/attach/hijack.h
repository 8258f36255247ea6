// Between this side's stdin, stdout and stderr and a program in a container.
#pragma once
#include <functional>

#include "cli/terminal/signals.h"
#include "client/client.h"

namespace panal::cli {

struct StreamOptions {
  bool send_stdin = false;
  bool has_tty = false;          // the program has one
  std::string detach_keys = {};  // as bytes; empty: nothing leaves
  SignalPipe::Set signals = SignalPipe::Set::kResize;
  std::function<void(int)> on_signal = {};  // without it INT and TERM end as they always do
  std::function<void()> on_resize = {};
};

enum class StreamEnd { kClosed, kDetached };

/// Until the program's output ends or the user leaves it alone. An error is the engine's own.
Result<StreamEnd> relay_streams(HijackedConnection connection, const StreamOptions& options);

/// Tells the engine the size of this side's terminal; a program that just starts may need some tries. `more`:
/// rows and columns that it does not have.
void resize_tty(Client& client, const std::string& path, int attempts, int extra = 0);

}  // namespace panal::cli
