#include "sys/crun/runtime_wrapper.h"

#include "base/fd.h"
#include "base/text.h"

namespace panal {

// An empty here-document, which replaces /dev/null as the standard input.
static constexpr const char* kEmptyPipe = " <<.\n.\n";

DaemonOomScore daemon_oom_score() {
  const auto score = read_file("/proc/self/oom_score_adj", 64);
  return score && trim(*score) == "0" ? DaemonOomScore::kDefault : DaemonOomScore::kAdjusted;
}

// Returns shell code that sets the shell's own OOM score and ignores a failure. Raising the score always
// succeeds. Lowering it can be forbidden, as in a user namespace, and the process then keeps the higher one.
static std::string set_oom_score(int score) {
  return "{ echo " + std::to_string(score) + " > /proc/self/oom_score_adj; } 2> /dev/null; ";
}

// The wrapper only resets the inherited OOM score to 0. The runtime applies any other score from the
// container's configuration.
RuntimeWrapper make_runtime_wrapper(const ConmonOptions& spec, DaemonOomScore daemon) {
  RuntimeWrapper wrapper;
  if (daemon == DaemonOomScore::kAdjusted) wrapper.before = set_oom_score(0);
  // In a user namespace, the runtime must not get the host's /dev/null as a stream, so an empty pipe replaces
  // the input. With a terminal, the standard output is /dev/null too, so it is redirected to standard error.
  if (spec.has_user_namespace && (!spec.open_stdin || spec.tty))
    wrapper.after = std::string(spec.tty ? " >&2" : "") + kEmptyPipe;
  return wrapper;
}

// In a user namespace, the script gives the exec's pipes to the container's root. Otherwise it keeps the
// host's /dev/null from becoming the input of an unprivileged user.
static RuntimeWrapper exec_stream_wrapper(const RuntimeExecOptions& spec) {
  // `root_uid` is the host's ID of the container's root, so it is 0 outside a user namespace.
  if (spec.root_uid)
    return {
        "for n in 0 1 2; do [ -p /proc/self/fd/$n ] && p=\"$p /proc/self/fd/$n\"; done; [ -z \"$p\" ] || "
        "chown " +
            std::to_string(spec.root_uid) + ":" + std::to_string(spec.root_gid) + " $p; ",
        ""};
  if (spec.uid == 0 || spec.open_stdin || spec.tty) return {};
  return {"", kEmptyPipe};
}

// crun 1.8 ignores an exec's oomScoreAdj, so the runtime gets the value and the process inherits it.
RuntimeWrapper make_runtime_wrapper(const RuntimeExecOptions& spec, DaemonOomScore daemon) {
  RuntimeWrapper wrapper = exec_stream_wrapper(spec);
  if (spec.oom_score_adj != 0 || daemon == DaemonOomScore::kAdjusted)
    wrapper.before += set_oom_score(spec.oom_score_adj);
  return wrapper;
}

std::string runtime_program(const RuntimeWrapper& wrapper, const std::string& program) {
  return wrapper.empty() ? program : "/bin/sh";
}

void add_runtime_script(std::vector<std::string>& argv, const RuntimeWrapper& wrapper,
                        const std::string& program) {
  if (wrapper.empty()) return;
  // The program is $0, so that the shell does not interpret its path.
  const std::string script = wrapper.before + R"(exec "$0" "$@")" + wrapper.after;
  for (const auto& arg : {std::string("-c"), script, program})
    argv.insert(argv.end(), {"--runtime-arg", arg});
}

}  // namespace panal
