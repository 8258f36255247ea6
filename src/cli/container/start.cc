// start, attach and exec.
#include <unistd.h>

#include <cstdio>

#include "cli/attach/hijack.h"
#include "cli/container/attach.h"
#include "cli/container/commands.h"
#include "cli/options/key_values.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

static Result<int> start_attached(Session& s) {
  if (s.args.words.size() > 1)
    return fail(Code::kInvalid, "you cannot start and attach multiple containers at once");
  TRY(const Json container, s.engine.get(container_path(s.args.words[0], "/json")));
  const bool terminal = text_at(container, {"Config", "Tty"}) == "true";
  const bool input = s.args.on("interactive") && text_at(container, {"Config", "OpenStdin"}) == "true";
  if (terminal && input && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  return talk_to_container(s, {.id = text_at(container, {"Id"}),
                               .input = input,
                               .terminal = terminal,
                               .removed = text_at(container, {"HostConfig", "AutoRemove"}) == "true",
                               .starts = true});
}

Result<int> start_containers(Session& s) {
  if (s.args.on("attach") || s.args.on("interactive")) return start_attached(s);
  std::string query = "/start";
  if (s.args.has("checkpoint"))
    query += "?checkpoint=" + url_encode(s.args.get("checkpoint")) +
             "&checkpoint-dir=" + url_encode(s.args.get("checkpoint-dir"));
  std::vector<std::string> failed;
  for (const auto& name : s.args.words) {
    const auto done = s.engine.call("POST", container_path(name, query));
    if (done) {
      std::puts(name.c_str());
      std::fflush(stdout);
    } else {
      complain(done.error().message);
      failed.push_back(name);
    }
  }
  if (failed.empty()) return 0;
  return fail(Code::kInternal, "Error: failed to start containers: " + join(failed, ", "));
}

Result<int> attach_container(Session& s) {
  TRY(const Json container, s.engine.get(container_path(s.args.words[0], "/json")));
  if (text_at(container, {"State", "Running"}) != "true")
    return fail(Code::kConflict, "cannot attach to a stopped container, start it first");
  if (text_at(container, {"State", "Paused"}) == "true")
    return fail(Code::kConflict, "cannot attach to a paused container, unpause it first");
  if (text_at(container, {"State", "Restarting"}) == "true")
    return fail(Code::kConflict, "cannot attach to a restarting container, wait until it is running");
  const bool terminal = text_at(container, {"Config", "Tty"}) == "true";
  const bool input = !s.args.on("no-stdin") && text_at(container, {"Config", "OpenStdin"}) == "true";
  if (terminal && input && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  return talk_to_container(s, {.id = text_at(container, {"Id"}),
                               .input = input,
                               .terminal = terminal,
                               .removed = text_at(container, {"HostConfig", "AutoRemove"}) == "true"});
}

static Result<JsonObject> exec_body(const Session& s) {
  const Args& args = s.args;
  const bool detached = args.on("detach"), input = args.on("interactive") && !detached;
  JsonObject body{{"AttachStdin", input},
                  {"AttachStdout", !detached},
                  {"AttachStderr", !detached},
                  {"Tty", args.on("tty")},
                  {"Privileged", args.on("privileged")},
                  {"Cmd", texts({args.words.begin() + 1, args.words.end()})}};
  TRY(const auto env, variables(args, "env", true));
  if (!env.empty()) body["Env"] = texts(env);
  for (const auto& [flag, key] :
       {std::pair{"user", "User"}, {"workdir", "WorkingDir"}, {"detach-keys", "DetachKeys"}})
    if (args.has(flag)) body[key] = args.get(flag);
  return body;
}

// A hijacked connection has no end marker. If the process still runs after it closed, the output is
// incomplete. Some daemons record the exit shortly after closing, so the client retries for two seconds.
static Result<int> exec_exit_code(Session& s, const std::string& path) {
  for (int attempt = 0; attempt < 20; ++attempt) {
    TRY(const Json state, s.engine.get(path + "/json"));
    if (text_at(state, {"Running"}) != "true") return static_cast<int>(number_at(state, {"ExitCode"}));
    ::usleep(100'000);
  }
  return fail(Code::kUnavailable, "unexpected EOF: the connection closed while the command was running");
}

// No signal is passed on: ^C ends this client alone, as with Docker's.
Result<int> exec_in_container(Session& s) {
  const bool terminal = s.args.on("tty"), input = s.args.on("interactive") && !s.args.on("detach");
  if (terminal && input && !::isatty(0)) return fail(Code::kInvalid, "the input device is not a TTY");
  TRY(const std::string keys, detach_keys(s));
  TRY(JsonObject body, exec_body(s));
  if (const ScreenSize size = screen_size(); terminal && size.rows > 0)
    body["ConsoleSize"] = JsonArray{size.rows, size.columns};
  TRY(const Json made, s.engine.post(container_path(s.args.words[0], "/exec"), body));
  const std::string path = "/exec/" + text_at(made, {"Id"});
  const JsonObject start{{"Detach", s.args.on("detach")}, {"Tty", terminal}};
  if (s.args.on("detach")) {
    TRYV(s.engine.post(path + "/start", start));
    return 0;
  }
  TRY(Stream stream, s.engine.upgrade(path + "/start", dump(start)));
  Talk how{.sends_input = input, .terminal = terminal, .detach_keys = terminal ? keys : ""};
  if (terminal) how.on_resize = [&] { send_size(s.engine, path, 1); };
  if (terminal && ::isatty(1)) send_size(s.engine, path, 10);
  TRY(const TalkEnd ended, talk(std::move(stream), how));
  if (ended == TalkEnd::kDetached) return fail(Code::kCancelled, "read escape sequence");
  return exec_exit_code(s, path);
}

}  // namespace panal::cli
