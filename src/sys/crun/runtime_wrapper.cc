#include "sys/crun/runtime_wrapper.h"

#include "base/fd.h"
#include "base/text.h"

namespace panal {

static constexpr const char* kEmptyPipe = " <<.\n.\n";

DaemonOomScore daemon_oom_score() {
  const auto score = read_file("/proc/self/oom_score_adj", 64);
  return score && trim(*score) == "0" ? DaemonOomScore::kDefault : DaemonOomScore::kAdjusted;
}

// Raising the score always succeeds. Lowering it can be forbidden, as in a user namespace, and the process
// then keeps the higher one.
static std::string set_oom_score(int score) {
  return "{ echo " + std::to_string(score) + " > /proc/self/oom_score_adj; } 2> /dev/null; ";
}

// The runtime applies any other score from the container's configuration.
StreamFix fix_streams(const MonitorStart& spec, DaemonOomScore daemon) {
  StreamFix fix;
  if (daemon == DaemonOomScore::kAdjusted) fix.before = set_oom_score(0);
  if (spec.mapped_users && (!spec.open_stdin || spec.tty))
    fix.after = std::string(spec.tty ? " >&2" : "") + kEmptyPipe;
  return fix;
}

static StreamFix fix_exec_streams(const ExecStart& spec) {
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
StreamFix fix_streams(const ExecStart& spec, DaemonOomScore daemon) {
  StreamFix fix = fix_exec_streams(spec);
  if (spec.oom_score_adj != 0 || daemon == DaemonOomScore::kAdjusted)
    fix.before += set_oom_score(spec.oom_score_adj);
  return fix;
}

std::string runtime_program(const StreamFix& fix, const std::string& program) {
  return fix.none() ? program : "/bin/sh";
}

void add_runtime_script(std::vector<std::string>& argv, const StreamFix& fix, const std::string& program) {
  if (fix.none()) return;
  // The program is $0, so that the shell does not interpret its path.
  const std::string script = fix.before + R"(exec "$0" "$@")" + fix.after;
  for (const auto& word : {std::string("-c"), script, program})
    argv.insert(argv.end(), {"--runtime-arg", word});
}

}  // namespace panal
