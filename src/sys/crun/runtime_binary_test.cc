#include "sys/crun/runtime_binary.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/wait.h>

#include <filesystem>

namespace panal {

static int run(RuntimeBinary& binary) {
  SpawnOptions command;
  command.argv = {binary.add_to(command, 5)};
  const auto pid = spawn(command);
  REQUIRE(pid);
  int status = 0;
  ::waitpid(*pid, &status, 0);
  return WEXITSTATUS(status);
}

TEST_CASE("the runtime binary is read-only and follows upgrades") {
  const std::string dir = std::filesystem::temp_directory_path() /
                          ("panal-runtime-file-" + std::to_string(::getpid())),
                    path = dir + "/program";
  REQUIRE(make_dirs(dir));
  RuntimeBinary binary(path);
  REQUIRE(write_file(path, "#!/bin/sh\nexit 3\n", 0755));
  CHECK(run(binary) == 3);
  CHECK(run(binary) == 3);
  SpawnOptions command;
  const std::string exec_path = binary.add_to(command, 5);
  if (!command.fds.empty()) {  // without the right to mount, the plain path is used
    const int fd = ::open(("/proc/self/fd/" + std::to_string(command.fds[0].first)).c_str(),
                          O_WRONLY | O_CLOEXEC),
              error = errno;
    CHECK(fd == -1);
    CHECK(error == EROFS);
    CHECK(exec_path == "/proc/self/fd/5");
  }
  REQUIRE(write_file_atomic(path, "#!/bin/sh\nexit 4\n", 0755));  // as a package manager does
  CHECK(run(binary) == 4);
  (void)remove_tree(dir);
}

}  // namespace panal
