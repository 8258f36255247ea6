#include "cli/container/attach.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>

#include "cli/attach/hijack.h"
#include "cli/container/commands.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

Result<std::string> detach_keys(const Session& s) {
  std::string keys = s.args.get("detach-keys");
  if (keys.empty()) keys = s.config.text({"detachKeys"});
  return parse_keys(keys.empty() ? "ctrl-p,ctrl-q" : keys);
}

/// Passes a signal on to the program; the third that asks to end ends this client.
static std::function<void(int)> passing(Session& s, const std::string& id) {
  return [&s, id, asked = 0](int number) mutable {
    if ((number == SIGINT || number == SIGTERM) && ++asked >= 3) {
      complain("\ngot 3 SIGTERM/SIGINTs, forcefully exiting");
      ::_exit(1);
    }
    // A failure means that the container has exited, which the attach stream reports.
    (void)s.engine.call("POST", container_path(id, "/kill?signal=" + signal_name(number)));
  };
}

Result<int> talk_to_container(Session& s, const TalkWish& wish) {
  TRY(const std::string keys, detach_keys(s));
  const bool passes = s.args.get("sig-proxy") != "false" && (wish.starts || !wish.terminal);
  std::string query = "/attach?stream=1";
  for (const auto& [wanted, name] :
       {std::pair{wish.input, "stdin"}, {wish.output, "stdout"}, {wish.errors, "stderr"}})
    if (wanted) query += "&" + std::string(name) + "=1";
  if (!s.args.get("detach-keys").empty()) query += "&detachKeys=" + url_encode(s.args.get("detach-keys"));
  const std::string condition = wish.removed ? "removed" : wish.starts ? "next-exit" : "not-running";
  Talk how{.sends_input = wish.input, .terminal = wish.terminal, .detach_keys = wish.terminal ? keys : ""};
  if (passes) {
    how.signals = Signals::Which::kAll;
    how.on_signal = passing(s, wish.id);
  }
  if (wish.terminal) how.on_resize = [&] { send_size(s.engine, container_path(wish.id), 1); };
  const bool attaches = wish.input || wish.output || wish.errors;
  Stream stream;
  if (attaches) {
    TRY(stream, s.engine.upgrade(container_path(wish.id, query), ""));
  }
  TRY(Pending end, s.engine.begin(container_path(wish.id, "/wait?condition=" + condition)));
  if (wish.starts) TRYV(s.engine.call("POST", container_path(wish.id, "/start")));
  if (wish.terminal && ::isatty(1)) {
    if (!wish.starts)
      send_size(s.engine, container_path(wish.id), 1, 1);  // a change makes programs draw anew
    send_size(s.engine, container_path(wish.id), 10);
  }
  if (attaches) {
    const Result<TalkEnd> ended = talk(std::move(stream), how);
    // A client that forwards signals is not terminated by SIGPIPE.
    if (!ended && passes && output_pipe_broke()) {
      complain(ended.error().message);
      return 1;
    }
    if (!ended) return fail(ended.error());
    if (*ended == TalkEnd::kDetached)
      return wish.starts ? Result<int>(0) : fail(Code::kCancelled, "read escape sequence");
  }
  TRY(const Json status, s.engine.finish(std::move(end)));
  const std::string error = text_at(status, {"Error", "Message"});
  if (!error.empty()) return fail(Code::kInternal, error);
  return static_cast<int>(number_at(status, {"StatusCode"}));
}

}  // namespace panal::cli
