// Implements start, attach and exec.
#include "cli/container/attach.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>

#include "cli/attach/hijack.h"
#include "cli/container/commands.h"
#include "cli/options/key_values.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"
#include "client/containers.h"

namespace panal::cli {

// Returns the key sequence of --detach-keys or of config.json, as text. It is empty if neither sets one.
static std::string configured_detach_keys(const Session& session) {
  const std::string flag = session.args.get("detach-keys");
  return flag.empty() ? session.config.get_string({"detachKeys"}) : flag;
}

Result<> check_stdin_is_tty(bool has_tty, bool attach_stdin) {
  if (has_tty && attach_stdin && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  return {};
}

// Returns the detach sequence from --detach-keys, from config.json, or the default ctrl-p,ctrl-q.
static Result<std::string> resolve_detach_keys(const Session& session) {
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

static Result<int> start_attached(Session& session) {
  if (session.args.positional.size() > 1)
    return fail(Code::kInvalid, "you cannot start and attach multiple containers at once");
  TRY(const auto container, session.client.containers().inspect(session.args.positional[0]));
  const bool attach_stdin = session.args.get_bool("interactive") && container.open_stdin;
  TRYV(check_stdin_is_tty(container.has_tty, attach_stdin));
  return attach_and_wait(session, {.id = container.id,
                                   .attach_stdin = attach_stdin,
                                   .has_tty = container.has_tty,
                                   .auto_remove = container.auto_remove,
                                   .start = true});
}

static Result<> start_one(const Session& session, const std::string& name) {
  const Args& args = session.args;
  if (!args.has("checkpoint")) return session.client.containers().start(name);
  return session.client.containers().start_from_checkpoint(name, args.get("checkpoint"),
                                                           args.get("checkpoint-dir"));
}

Result<int> start_containers(Session& session) {
  if (session.args.get_bool("attach") || session.args.get_bool("interactive")) return start_attached(session);
  std::vector<std::string> failed;
  for (const auto& name : session.args.positional) {
    if (const auto result = start_one(session, name)) {
      std::puts(name.c_str());
      std::fflush(stdout);
    } else {
      print_error(result.error().message);
      failed.push_back(name);
    }
  }
  if (failed.empty()) return 0;
  return fail(Code::kInternal, "Error: failed to start containers: " + join(failed, ", "));
}

Result<int> attach_container(Session& session) {
  TRY(const auto container, session.client.containers().inspect(session.args.positional[0]));
  if (!container.is_running)
    return fail(Code::kConflict, "cannot attach to a stopped container, start it first");
  if (container.is_paused)
    return fail(Code::kConflict, "cannot attach to a paused container, unpause it first");
  if (container.is_restarting)
    return fail(Code::kConflict, "cannot attach to a restarting container, wait until it is running");
  const bool attach_stdin = !session.args.get_bool("no-stdin") && container.open_stdin;
  TRYV(check_stdin_is_tty(container.has_tty, attach_stdin));
  return attach_and_wait(session, {.id = container.id,
                                   .attach_stdin = attach_stdin,
                                   .has_tty = container.has_tty,
                                   .auto_remove = container.auto_remove});
}

static Result<JsonObject> make_exec_body(const Session& session) {
  const Args& args = session.args;
  const bool detached = args.get_bool("detach"), attach_stdin = args.get_bool("interactive") && !detached;
  JsonObject body{{"AttachStdin", attach_stdin},
                  {"AttachStdout", !detached},
                  {"AttachStderr", !detached},
                  {"Tty", args.get_bool("tty")},
                  {"Privileged", args.get_bool("privileged")},
                  {"Cmd", to_json_array({args.positional.begin() + 1, args.positional.end()})}};
  TRY(const auto env, collect_env(args, "env", /*keep_unset=*/true));
  if (!env.empty()) body["Env"] = to_json_array(env);
  for (const auto& [flag, key] : {std::pair{"user", "User"}, {"workdir", "WorkingDir"}})
    if (args.has(flag)) body[key] = args.get(flag);
  if (const std::string keys = configured_detach_keys(session); !keys.empty()) body["DetachKeys"] = keys;
  return body;
}

// Returns the exit code of an exec process whose connection has closed. A hijacked connection has no end
// marker, so a process that still runs means that the output is incomplete. Some daemons record the exit
// shortly after closing, so the client retries for two seconds.
static Result<int> wait_for_exec_exit(const client::ExecApi& execs, const std::string& id) {
  for (int attempt = 0; attempt < 20; ++attempt) {
    TRY(const client::ExecDetails process, execs.inspect(id));
    if (!process.is_running) return process.exit_code;
    ::usleep(100'000);
  }
  return fail(Code::kUnavailable, "unexpected EOF: the connection closed while the command was running");
}

// As in the Docker CLI, signals are not forwarded: Ctrl-C terminates only the client.
Result<int> exec_in_container(Session& session) {
  const bool has_tty = session.args.get_bool("tty");
  const bool detach = session.args.get_bool("detach");
  const bool attach_stdin = session.args.get_bool("interactive") && !detach;
  TRYV(check_stdin_is_tty(has_tty, attach_stdin));
  TRY(const std::string keys, resolve_detach_keys(session));
  TRY(JsonObject body, make_exec_body(session));
  if (const TerminalSize size = terminal_size(); has_tty && size.rows > 0)
    body["ConsoleSize"] = JsonArray{size.rows, size.columns};

  const client::ExecApi execs = session.client.execs();
  TRY(const std::string id, execs.create(session.args.positional[0], body));
  if (detach) {
    TRYV(execs.start_detached(id, has_tty));
    return 0;
  }

  TRY(client::HijackedConnection stream, execs.start_attached(id, has_tty));
  const TtyResizer resize = [&](int rows, int columns) { return execs.resize(id, rows, columns); };
  StreamOptions stream_options{
      .send_stdin = attach_stdin, .has_tty = has_tty, .detach_keys = has_tty ? keys : ""};
  if (has_tty) stream_options.on_resize = [&] { resize_tty(resize, /*attempts=*/1); };
  // The process may still be starting, so the first resize gets 10 attempts.
  if (has_tty && ::isatty(1)) resize_tty(resize, /*attempts=*/10);
  TRY(const StreamEnd stream_end, relay_streams(std::move(stream), stream_options));
  if (stream_end == StreamEnd::kDetached) return fail(Code::kCancelled, "read escape sequence");
  return wait_for_exec_exit(execs, id);
}

}  // namespace panal::cli
