#include "cli/container/attach.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>

#include "cli/attach/hijack.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"
#include "client/containers.h"

namespace panal::cli {

std::string configured_detach_keys(const Session& session) {
  const std::string flag = session.args.get("detach-keys");
  return flag.empty() ? session.config.get_string({"detachKeys"}) : flag;
}

Result<> check_stdin_is_tty(bool has_tty, bool attach_stdin) {
  if (has_tty && attach_stdin && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  return {};
}

Result<std::string> resolve_detach_keys(const Session& session) {
  const std::string keys = configured_detach_keys(session);
  return parse_detach_keys(keys.empty() ? "ctrl-p,ctrl-q" : keys);
}

// Returns a handler that forwards signals to the container. The third SIGINT or SIGTERM terminates the
// client.
static std::function<void(int)> make_signal_forwarder(Session& session, const std::string& id) {
  return [&session, id, interrupts = 0](int signal_number) mutable {
    if ((signal_number == SIGINT || signal_number == SIGTERM) && ++interrupts >= 3) {
      print_error("\ngot 3 SIGTERM/SIGINTs, forcefully exiting");
      ::_exit(1);
    }
    // A failure means that the container has exited, which the attach stream reports.
    (void)session.client.containers().kill(id, signal_name(signal_number));
  };
}

// Returns the event that ends attach_and_wait(). The wait begins before the start, and a container that is
// yet to start already counts as not running, so the client waits for its next exit instead.
static client::WaitCondition wait_condition(const AttachOptions& options) {
  if (options.auto_remove) return client::WaitCondition::kRemoved;
  return options.start ? client::WaitCondition::kNextExit : client::WaitCondition::kNotRunning;
}

// The client attaches and registers its wait before it starts the container. Otherwise, it could miss the
// output and the exit code of a short-lived process.
Result<int> attach_and_wait(Session& session, const AttachOptions& options) {
  const client::ContainerApi containers = session.client.containers();
  const TtyResizer resize = [&](int rows, int columns) {
    return containers.resize(options.id, rows, columns);
  };

  TRY(const std::string keys, resolve_detach_keys(session));
  StreamOptions stream_options{.send_stdin = options.attach_stdin,
                               .has_tty = options.has_tty,
                               .detach_keys = options.has_tty ? keys : ""};
  // `start` has no --sig-proxy flag, so an absent value means true. As in the Docker CLI, `attach` forwards
  // no signals to a container with a TTY.
  const bool forwards_signals =
      session.args.get("sig-proxy") != "false" && (options.start || !options.has_tty);
  if (forwards_signals) {
    stream_options.signals = SignalPipe::Set::kAll;
    stream_options.on_signal = make_signal_forwarder(session, options.id);
  }
  if (options.has_tty) stream_options.on_resize = [&] { resize_tty(resize, /*attempts=*/1); };

  const bool has_streams = options.attach_stdin || options.attach_stdout || options.attach_stderr;
  const client::AttachStreams streams{.attach_stdin = options.attach_stdin,
                                      .attach_stdout = options.attach_stdout,
                                      .attach_stderr = options.attach_stderr,
                                      .detach_keys = configured_detach_keys(session)};
  client::HijackedConnection stream;
  if (has_streams) {
    TRY(stream, containers.attach(options.id, streams));
  }
  TRY(client::PendingResponse pending_wait, containers.begin_wait(options.id, wait_condition(options)));
  if (options.start) TRYV(containers.start(options.id));
  if (options.has_tty && ::isatty(1)) {
    // For a container that is already running, the client first sends a size that is one row and column too
    // large, because a size change makes full-screen programs redraw.
    if (!options.start) resize_tty(resize, /*attempts=*/1, /*extra=*/1);
    resize_tty(resize, /*attempts=*/10);
  }

  if (has_streams) {
    const Result<StreamEnd> stream_end = relay_streams(std::move(stream), stream_options);
    // A closed stdout normally ends the client with SIGPIPE (see run_command()). A client that forwards
    // signals reports the error instead.
    if (!stream_end && forwards_signals && output_pipe_broke()) {
      print_error(stream_end.error().message);
      return 1;
    }
    if (!stream_end) return fail(stream_end.error());
    if (*stream_end == StreamEnd::kDetached)
      return options.start ? Result<int>(0) : fail(Code::kCancelled, "read escape sequence");
  }

  TRY(const client::WaitResult result, containers.finish_wait(std::move(pending_wait)));
  if (!result.error.empty()) return fail(Code::kInternal, result.error);
  return result.exit_code;
}

}  // namespace panal::cli
