#include "builder/cache/context_cache.h"

#include <doctest/doctest.h>
#include <utime.h>

#include "base/fd.h"
#include "io/loop_test.h"

namespace panal {
namespace {

// A cache at its limit of 32 copies, of which "0" is the oldest. Each copy holds one file.
struct FullContextCache {
  std::string dir = "/tmp/panal-contexts-XXXXXX";
  test::ManualLoop loop;
  ContextCache cache{loop, ::mkdtemp(dir.data()), "boot"};
  Scope scope;
  std::map<std::string, ContextCache::Copy> copies;

  FullContextCache() {
    for (int i = 0; i < 32; ++i) {
      const std::string key = std::to_string(i);
      finish(acquire(key));
      REQUIRE(write_file(copies.at(key).path + "/file", "content").has_value());
      finish(release(key));
      const utimbuf times{.actime = i, .modtime = i};
      REQUIRE(::utime((copies.at(key).path + ".list").c_str(), &times) == 0);
    }
  }
  ~FullContextCache() { (void)remove_tree(dir); }

  Task<void> acquire(std::string key) { copies[key] = (co_await cache.acquire(key, true)).value(); }
  Task<void> release(const std::string& key) { return cache.release(copies.at(key), EncodedFileList()); }
  void finish(Task<void> task) {
    scope.spawn(std::move(task));
    loop.run();
  }
};

}  // namespace

TEST_CASE_FIXTURE(FullContextCache, "the context cache evicts the least recently used copy") {
  finish(acquire("new"));
  finish(release("new"));
  CHECK(!exists(dir + "/0"));
  CHECK(!exists(dir + "/0.list"));
  CHECK(cache.list_copies().size() == 32);
}

TEST_CASE_FIXTURE(FullContextCache, "the context cache keeps a copy that is acquired during a release") {
  finish(acquire("new"));
  scope.spawn(release("new"));
  finish(acquire("0"));
  CHECK(exists(copies.at("0").path + "/file"));
}

TEST_CASE_FIXTURE(FullContextCache, "the context cache does not hand out a copy that it is evicting") {
  finish(acquire("new"));
  scope.spawn(release("new"));
  loop.run_one();
  finish(acquire("0"));
  CHECK(!copies.at("0").reusable);
  CHECK(exists(copies.at("0").path));
}

}  // namespace panal
