#include "sys/process/spawn.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cstdlib>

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

// Runs a shell script, and waits for it while the process may open `max_descriptors` descriptors.
static Result<int> wait_for_script(const std::string& script, Duration timeout, rlim_t max_descriptors) {
  SpawnOptions options;
  options.argv = {"/bin/sh", "-c", script};
  TRY(const int pid, spawn(options));

  AsioLoop loop;
  Result<int> status = -1;
  const auto wait_and_stop = [&]() -> Task<void> {
    co_await loop.sleep(1ms);  // The loop opens its own descriptors for the first timer.
    rlimit before{};
    ::getrlimit(RLIMIT_NOFILE, &before);
    const rlimit limited{std::min(max_descriptors, before.rlim_cur), before.rlim_max};
    ::setrlimit(RLIMIT_NOFILE, &limited);
    status = co_await wait_status(loop, pid, timeout);
    ::setrlimit(RLIMIT_NOFILE, &before);
    loop.stop();
  };
  Scope scope;
  loop.post([&] { scope.spawn(wait_and_stop()); });
  loop.run();
  CHECK(::waitpid(pid, nullptr, WNOHANG) == -1);  // The child has been reaped.
  return status;
}

TEST_CASE("wait_status reports the exit code and enforces its timeout, also without a free descriptor") {
  for (const rlim_t max_descriptors : {RLIM_INFINITY, rlim_t{0}}) {
    CAPTURE(max_descriptors);
    CHECK(wait_for_script("sleep 0.05; exit 3", 1h, max_descriptors).value_or(-1) == 3);
    CHECK(wait_for_script("kill -KILL $$", 1h, max_descriptors).value_or(-1) == 137);
    const auto late = wait_for_script("exec sleep 1000", 30ms, max_descriptors);
    REQUIRE_FALSE(late);
    CHECK(late.error().code == Code::kTimeout);
  }
}

}  // namespace panal
