#include "sys/crun/runtime_wrapper.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("crun is wrapped only where the standard streams would get the wrong owner") {
  const auto start = [](bool mapped, bool in, bool tty) {
    ConmonOptions s;
    s.has_user_namespace = mapped;
    s.open_stdin = in;
    s.tty = tty;
    return make_runtime_wrapper(s);
  };
  CHECK(start(false, false, false).empty());
  CHECK(start(false, true, true).empty());
  CHECK(start(true, true, false).empty());
  CHECK(start(true, false, false).after == " <<.\n.\n");
  CHECK(start(true, true, true).after == " >&2 <<.\n.\n");
  const auto exec = [](uint32_t root, uint32_t uid, bool in, bool tty) {
    RuntimeExecOptions s;
    s.root_uid = root;
    s.root_gid = root;
    s.uid = uid;
    s.open_stdin = in;
    s.tty = tty;
    return make_runtime_wrapper(s);
  };
  CHECK(exec(0, 0, false, false).empty());
  CHECK(exec(0, 5, true, false).empty());
  CHECK(exec(0, 5, false, true).empty());
  CHECK(exec(0, 5, false, false).after == " <<.\n.\n");
  CHECK(exec(700, 0, true, false).before.find("chown 700:700 $p") != std::string::npos);

  std::vector<std::string> args;
  add_runtime_script(args, start(false, false, false), "/crun");
  CHECK(args.empty());
  CHECK(runtime_program(start(false, false, false), "/crun") == "/crun");
  add_runtime_script(args, start(true, false, false), "/crun");
  CHECK(args == std::vector<std::string>{"--runtime-arg", "-c", "--runtime-arg",
                                         "exec \"$0\" \"$@\" <<.\n.\n", "--runtime-arg", "/crun"});
  CHECK(runtime_program(start(true, false, false), "/crun") == "/bin/sh");
}

TEST_CASE("containers and execs do not inherit the daemon's oom_score_adj") {
  CHECK(make_runtime_wrapper(ConmonOptions{}, DaemonOomScore::kAdjusted).before.contains("echo 0 >"));
  RuntimeExecOptions exec;
  CHECK(make_runtime_wrapper(exec, DaemonOomScore::kAdjusted).before.contains("echo 0 >"));
  exec.oom_score_adj = 200;
  CHECK(make_runtime_wrapper(exec, DaemonOomScore::kAdjusted).before.contains("echo 200 >"));
}

}  // namespace panal
