#include "sys/process/spawn.h"

#include <sys/stat.h>
#include <sys/wait.h>

#include <cstdlib>

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a child inherits the daemon's environment, and its own variables override it") {
  ::setenv("PANAL_SPAWN_TEST", "daemon's", 1);
  ::setenv("PANAL_SPAWN_TEST_TOO", "stays", 1);
  SpawnOptions options;
  options.argv = {
      "/bin/sh", "-c",
      R"sh([ "$PANAL_SPAWN_TEST/$PANAL_SPAWN_TEST_TOO" = "child's/stays" ] && [ "$(env | grep -c '^PANAL_SPAWN_TEST=')" = 1 ])sh"};
  options.env = {"PANAL_SPAWN_TEST=child's"};
  const auto pid = spawn(options);
  REQUIRE(pid);
  int status = -1;
  ::waitpid(*pid, &status, 0);
  CHECK(status == 0);
}

TEST_CASE("a child has the usual umask, the daemon keeps its own") {
  const mode_t before = ::umask(077);
  SpawnOptions options;
  options.argv = {"/bin/sh", "-c", R"sh([ "$(umask)" = 0022 ])sh"};
  const auto pid = spawn(options);
  const mode_t after = ::umask(before);
  REQUIRE(pid);
  int status = -1;
  ::waitpid(*pid, &status, 0);
  CHECK(status == 0);
  CHECK(after == 077);
}

}  // namespace panal
