#include "sys/crun/attachment.h"

#include <doctest/doctest.h>

namespace panal {

static std::string translated(const char* crun, const char* program) {
  const std::string text = runtime_error(crun, program).message;
  return text.substr(text.find("OCI runtime create failed: ") + 27);
}

TEST_CASE("crun's errors are translated to Docker's messages") {
  CHECK(translated("executable file `nosuch` not found in $PATH: No such file or directory", "nosuch") ==
        "exec: \"nosuch\": executable file not found in $PATH: unknown");
  CHECK(translated("executable file `/no/such` not found in $PATH: No such file or directory", "/no/such") ==
        "exec: \"/no/such\": stat /no/such: no such file or directory: unknown");
  CHECK(translated("open executable: Permission denied", "/etc/passwd") ==
        "exec: \"/etc/passwd\": permission denied: unknown");
  CHECK(translated("open executable: Operation not permitted", "/tmp") ==
        "exec: \"/tmp\": is a directory: unknown");
  CHECK(translated("open executable: Not a directory", "/etc/passwd/x") ==
        "exec: \"/etc/passwd/x\": stat /etc/passwd/x: not a directory: unknown");
  CHECK(translated("chdir to `/no`: No such file or directory\n", "sh") ==
        "exec: \"/no\": stat /no: no such file or directory: unknown");
  CHECK(translated("writing file `cpuset.cpus`: Numerical result out of range", "sh") ==
        "writing file `cpuset.cpus`: Numerical result out of range: unknown");
}

TEST_CASE("the errors of crun 1.21 and later are translated to the same messages") {
  CHECK(translated("executable file `/no/such` not found: No such file or directory", "/no/such") ==
        "exec: \"/no/such\": stat /no/such: no such file or directory: unknown");
  CHECK(translated("the path `/etc/passwd` exists but it is not executable: Operation not permitted",
                   "/etc/passwd") == "exec: \"/etc/passwd\": permission denied: unknown");
  CHECK(translated("the path `/etc` is not a regular file: Operation not permitted", "/etc") ==
        "exec: \"/etc\": is a directory: unknown");
  CHECK(translated("cannot open `/etc/passwd/x`: Not a directory", "/etc/passwd/x") ==
        "exec: \"/etc/passwd/x\": stat /etc/passwd/x: not a directory: unknown");
  CHECK(translated("cannot find `` in $PATH: No such file or directory", "") ==
        "exec: \"\": executable file not found in $PATH: unknown");
}

TEST_CASE("a missing file of the host is not reported as a missing command") {
  const std::string text = translated("open `/sys/fs/cgroup/a/memory.max`: No such file or directory", "sh");
  CHECK(text.starts_with("open `/sys/fs/cgroup/a/memory.max`: "));
}

TEST_CASE("runtime errors about the command have a typed reason") {
  CHECK(runtime_error("executable file `x` not found in $PATH", "x").is(kCommandNotFound));
  CHECK(runtime_error("open executable: Permission denied", "/x").is(kCommandNotExecutable));
  CHECK(runtime_error("open executable: Is a directory", "/x").is(kCommandNotExecutable));
  CHECK(runtime_error("writing file `cpuset.cpus`: Invalid argument", "x").reason == nullptr);

  const Error exec = runtime_error("open executable: No such file", "/x", RuntimeCall::kExec);
  CHECK(exec.is(kCommandNotFound));
  CHECK(exec.message ==
        "OCI runtime exec failed: exec failed: exec: \"/x\": stat /x: no such file or directory: unknown");
}

}  // namespace panal
