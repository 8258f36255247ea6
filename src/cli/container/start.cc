// Implements `container start`, `container attach` and `container exec`.
#include <unistd.h>

#include <cstdio>

#include "cli/attach/hijack.h"
#include "cli/container/attach.h"
#include "cli/container/commands.h"
#include "cli/options/key_values.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

static Result<int> start_attached(Session& session) {
  if (session.args.positional.size() > 1)
    return fail(Code::kInvalid, "you cannot start and attach multiple containers at once");
  TRY(const Json container, session.client.get(container_path(session.args.positional[0], "/json")));
  const bool has_tty = string_at(container, {"Config", "Tty"}) == "true";
  const bool attach_stdin =
      session.args.get_bool("interactive") && string_at(container, {"Config", "OpenStdin"}) == "true";
  if (has_tty && attach_stdin && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  return attach_and_wait(session,
                         {.id = string_at(container, {"Id"}),
                          .attach_stdin = attach_stdin,
                          .has_tty = has_tty,
                          .auto_remove = string_at(container, {"HostConfig", "AutoRemove"}) == "true",
                          .start = true});
}

Result<int> start_containers(Session& session) {
  if (session.args.get_bool("attach") || session.args.get_bool("interactive")) return start_attached(session);
  std::string query = "/start";
  if (session.args.has("checkpoint"))
    query += "?checkpoint=" + url_encode(session.args.get("checkpoint")) +
             "&checkpoint-dir=" + url_encode(session.args.get("checkpoint-dir"));
  std::vector<std::string> failed;
  for (const auto& name : session.args.positional) {
    const auto result = session.client.call("POST", container_path(name, query));
    if (result) {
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
  TRY(const Json container, session.client.get(container_path(session.args.positional[0], "/json")));
  if (string_at(container, {"State", "Running"}) != "true")
    return fail(Code::kConflict, "cannot attach to a stopped container, start it first");
  if (string_at(container, {"State", "Paused"}) == "true")
    return fail(Code::kConflict, "cannot attach to a paused container, unpause it first");
  if (string_at(container, {"State", "Restarting"}) == "true")
    return fail(Code::kConflict, "cannot attach to a restarting container, wait until it is running");
  const bool has_tty = string_at(container, {"Config", "Tty"}) == "true";
  const bool attach_stdin =
      !session.args.get_bool("no-stdin") && string_at(container, {"Config", "OpenStdin"}) == "true";
  if (has_tty && attach_stdin && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  return attach_and_wait(session,
                         {.id = string_at(container, {"Id"}),
                          .attach_stdin = attach_stdin,
                          .has_tty = has_tty,
                          .auto_remove = string_at(container, {"HostConfig", "AutoRemove"}) == "true"});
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
  TRY(const auto env, collect_env(args, "env", true));
  if (!env.empty()) body["Env"] = to_json_array(env);
  for (const auto& [flag, key] :
       {std::pair{"user", "User"}, {"workdir", "WorkingDir"}, {"detach-keys", "DetachKeys"}})
    if (args.has(flag)) body[key] = args.get(flag);
  return body;
}

// A hijacked connection has no end marker. If the process still runs after it closed, the output is
// incomplete. Some daemons record the exit shortly after closing, so the client retries for two seconds.
static Result<int> wait_for_exec_exit(Session& session, const std::string& path) {
  for (int attempt = 0; attempt < 20; ++attempt) {
    TRY(const Json state, session.client.get(path + "/json"));
    if (string_at(state, {"Running"}) != "true") return static_cast<int>(int_at(state, {"ExitCode"}));
    ::usleep(100'000);
  }
  return fail(Code::kUnavailable, "unexpected EOF: the connection closed while the command was running");
}

// As in the Docker CLI, signals are not forwarded: Ctrl-C terminates only the client.
Result<int> exec_in_container(Session& session) {
  const bool has_tty = session.args.get_bool("tty"),
             attach_stdin = session.args.get_bool("interactive") && !session.args.get_bool("detach");
  if (has_tty && attach_stdin && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  TRY(const std::string keys, resolve_detach_keys(session));
  TRY(JsonObject body, make_exec_body(session));
  if (const TerminalSize size = terminal_size(); has_tty && size.rows > 0)
    body["ConsoleSize"] = JsonArray{size.rows, size.columns};
  TRY(const Json created, session.client.post(container_path(session.args.positional[0], "/exec"), body));
  const std::string path = "/exec/" + string_at(created, {"Id"});
  const JsonObject start{{"Detach", session.args.get_bool("detach")}, {"Tty", has_tty}};
  if (session.args.get_bool("detach")) {
    TRYV(session.client.post(path + "/start", start));
    return 0;
  }
  TRY(HijackedConnection stream, session.client.upgrade(path + "/start", "tcp", dump(start)));
  StreamOptions stream_options{
      .send_stdin = attach_stdin, .has_tty = has_tty, .detach_keys = has_tty ? keys : ""};
  if (has_tty) stream_options.on_resize = [&] { resize_tty(session.client, path, 1); };
  if (has_tty && ::isatty(1)) resize_tty(session.client, path, 10);
  TRY(const StreamEnd stream_end, relay_streams(std::move(stream), stream_options));
  if (stream_end == StreamEnd::kDetached) return fail(Code::kCancelled, "read escape sequence");
  return wait_for_exec_exit(session, path);
}

}  // namespace panal::cli
