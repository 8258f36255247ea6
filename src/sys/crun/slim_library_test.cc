#include "sys/crun/slim_library.h"

#include <doctest/doctest.h>

#include <filesystem>

namespace panal {

namespace {

struct Fixture {
  std::string dir = std::filesystem::temp_directory_path() / ("panal-slim-" + std::to_string(::getpid())),
              library = dir + "/slim.so", first = dir + "/first", second = dir + "/second";
  AsioLoop loop;
  Scope scope, probes;
  Fixture() {
    REQUIRE(make_dirs(dir));
    REQUIRE(write_file(library, ""));
    const std::string accepts = "#!/bin/sh\n[ \"$LD_PRELOAD $LD_BIND_NOW\" = '" + library + " 1' ]\n";
    for (const auto& program : {first, second}) REQUIRE(write_file(program, accepts, 0755));
  }
  ~Fixture() { (void)remove_tree(dir); }
  void run(std::function<Task<void>()> test) {
    scope.spawn([](Fixture& t, auto test) -> Task<void> {
      co_await test();
      co_await t.probes.join();
      t.loop.post([&t] { t.loop.stop(); });
    }(*this, std::move(test)));
    loop.run();
  }
  static std::vector<std::string> preload_env(SlimLibrary& slim) {
    SpawnOptions command;
    slim.add_to(command);
    return command.env;
  }
};

}  // namespace

TEST_CASE("the library is preloaded after all programs pass the probe") {
  Fixture t;
  SlimLibrary slim(t.loop, t.probes, t.library, {t.first, t.second});
  t.run([&]() -> Task<void> {
    slim.start_probe();
    CHECK(Fixture::preload_env(slim).empty());
    co_await t.probes.join();
    CHECK(Fixture::preload_env(slim) == std::vector<std::string>{"LD_PRELOAD=" + t.library});
  });
}

TEST_CASE("a failed probe disables the library until the program changes") {
  Fixture t;
  REQUIRE(write_file(t.second, "#!/bin/sh\nexit 127\n", 0755));
  SlimLibrary slim(t.loop, t.probes, t.library, {t.first, t.second});
  t.run([&]() -> Task<void> {
    slim.start_probe();
    co_await t.probes.join();
    CHECK(Fixture::preload_env(slim).empty());
    CHECK(write_file_atomic(t.second, "#!/bin/sh\nexit 0\n", 0755));  // as a package manager does
    CHECK(Fixture::preload_env(slim).empty());                        // this call starts the next probe
    co_await t.probes.join();
    CHECK(Fixture::preload_env(slim).size() == 1);
    ::unlink(t.library.c_str());
    CHECK(Fixture::preload_env(slim).empty());
  });
}

TEST_CASE("a library whose path contains a space is not used") {
  Fixture t;
  const std::string with_space = t.dir + "/a b.so";
  REQUIRE(write_file(with_space, ""));
  SlimLibrary slim(t.loop, t.probes, with_space, {"/bin/true"});
  t.run([&]() -> Task<void> {
    slim.start_probe();
    co_await t.probes.join();
    CHECK(Fixture::preload_env(slim).empty());
  });
}

}  // namespace panal
