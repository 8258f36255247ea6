#include "cli/container/attach.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>

#include "cli/attach/hijack.h"
#include "cli/container/commands.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

Result<std::string> resolve_detach_keys(const Session& session) {
  std::string keys = session.args.get("detach-keys");
  if (keys.empty()) keys = session.config.get_string({"detachKeys"});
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
    (void)session.client.call("POST", container_path(id, "/kill?signal=" + signal_name(signal_number)));
  };
}

Result<int> attach_and_wait(Session& session, const AttachOptions& options) {
  TRY(const std::string keys, resolve_detach_keys(session));
  const bool forwards_signals =
      session.args.get("sig-proxy") != "false" && (options.start || !options.has_tty);
  std::string query = "/attach?stream=1";
  for (const auto& [is_attached, name] : {std::pair{options.attach_stdin, "stdin"},
                                          {options.attach_stdout, "stdout"},
                                          {options.attach_stderr, "stderr"}})
    if (is_attached) query += "&" + std::string(name) + "=1";
  if (!session.args.get("detach-keys").empty())
    query += "&detachKeys=" + url_encode(session.args.get("detach-keys"));
  const std::string condition = options.auto_remove ? "removed" : options.start ? "next-exit" : "not-running";
  StreamOptions stream_options{.send_stdin = options.attach_stdin,
                               .has_tty = options.has_tty,
                               .detach_keys = options.has_tty ? keys : ""};
  if (forwards_signals) {
    stream_options.signals = SignalPipe::Set::kAll;
    stream_options.on_signal = make_signal_forwarder(session, options.id);
  }
  if (options.has_tty)
    stream_options.on_resize = [&] { resize_tty(session.client, container_path(options.id), 1); };
  const bool has_streams = options.attach_stdin || options.attach_stdout || options.attach_stderr;
  HijackedConnection stream;
  if (has_streams) {
    TRY(stream, session.client.upgrade(container_path(options.id, query), "tcp"));
  }
  TRY(PendingResponse pending_wait,
      session.client.begin_post(container_path(options.id, "/wait?condition=" + condition)));
  if (options.start) TRYV(session.client.call("POST", container_path(options.id, "/start")));
  if (options.has_tty && ::isatty(1)) {
    // A size change makes full-screen programs redraw.
    if (!options.start) resize_tty(session.client, container_path(options.id), 1, 1);
    resize_tty(session.client, container_path(options.id), 10);
  }
  if (has_streams) {
    const Result<StreamEnd> stream_end = relay_streams(std::move(stream), stream_options);
    // A client that forwards signals is not terminated by SIGPIPE.
    if (!stream_end && forwards_signals && output_pipe_broke()) {
      print_error(stream_end.error().message);
      return 1;
    }
    if (!stream_end) return fail(stream_end.error());
    if (*stream_end == StreamEnd::kDetached)
      return options.start ? Result<int>(0) : fail(Code::kCancelled, "read escape sequence");
  }
  TRY(const Json status, session.client.finish_post(std::move(pending_wait)));
  const std::string error = string_at(status, {"Error", "Message"});
  if (!error.empty()) return fail(Code::kInternal, error);
  return static_cast<int>(int_at(status, {"StatusCode"}));
}

}  // namespace panal::cli
