// Relays stdin, stdout and stderr between the client and a process in a container, over a hijacked
// connection.
#pragma once
#include <functional>

#include "cli/terminal/signals.h"
#include "client/client.h"

namespace panal::cli {

struct StreamOptions {
  bool send_stdin = false;
  bool has_tty = false;          // The remote process has a TTY.
  std::string detach_keys = {};  // as bytes; empty disables detaching
  SignalPipe::Set signals = SignalPipe::Set::kResize;
  std::function<void(int)> on_signal = {};  // called for each caught signal except SIGWINCH
  std::function<void()> on_resize = {};
};

enum class StreamEnd { kClosed, kDetached };

// Relays until the process closes its output or the user detaches. An error comes from the daemon or from
// writing the output. A broken connection is reported as kClosed.
Result<StreamEnd> relay_streams(client::HijackedConnection connection, const StreamOptions& options);

// Resizes the TTY of a container or of an exec process.
using TtyResizer = std::function<Result<>(int rows, int columns)>;

// Sends the terminal's size to the daemon. A process that is still starting can need several attempts.
// `extra` is added to the rows and columns: `attach` sends a wrong size first, so that full-screen programs
// redraw.
void resize_tty(const TtyResizer& resize, int attempts, int extra = 0);

}  // namespace panal::cli
