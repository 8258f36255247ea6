// Implements `container exec`.
#include <unistd.h>

#include "cli/attach/hijack.h"
#include "cli/container/attach.h"
#include "cli/container/commands.h"
#include "cli/options/key_values.h"
#include "cli/terminal/terminal.h"
#include "client/containers.h"

namespace panal::cli {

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
