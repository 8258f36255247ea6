#include "io/shares.h"

#include "io/host_files_test.h"
#include "io/loop_test.h"

namespace panal {
namespace {

// Runs offloaded work on virtual time. A job that touches a hung share keeps its thread until resume().
class ShareLoop final : public Loop {
 public:
  test::VirtualLoop time;
  bool has_blocked = false;  // The job that is running sets it.
  std::vector<std::function<void()>> blocked;

  MonoTime now() const override { return time.now(); }
  WallTime wall_now() const override { return time.wall_now(); }
  void post(std::function<void()> fn) override { time.post(std::move(fn)); }
  TimerId call_at(MonoTime when, std::function<void()> fn) override { return time.call_at(when, fn); }
  void cancel(TimerId timer) override { time.cancel(timer); }
  void offload(std::function<void()> work, std::function<void()> done, Lane) override {
    post([this, work, done] {
      work();
      if (std::exchange(has_blocked, false))
        blocked.push_back(done);
      else
        done();
    });
  }
};

struct ShareFixture {
  ShareLoop loop;
  test::MemoryFiles files;
  Shares shares{loop, files};
  std::set<std::string> hung = {"/mnt/nas"};
  std::vector<Result<>> results;
  Scope scope;

  ShareFixture() {
    files.mounted["/mnt/nas"] = {"0:50", "/mnt/nas", "nfs4", "nas:/data"};
    files.mounted["/volumes/bound"] = files.mounted["/mnt/nas"];
    files.mounted["/mnt/other"] = {"0:51", "/mnt/other", "fuse.sshfs", "other:"};
    files.mounted["/home"] = {"8:2", "/home", "ext4", "/dev/sda2"};
    files.on_probe = [this](const std::string& path) {
      loop.has_blocked = hung.contains(files.mounted.at(path).mount_point);
    };
  }
  ~ShareFixture() { resume(); }

  void resume() {
    hung.clear();
    while (!loop.blocked.empty())
      for (const auto& done : std::exchange(loop.blocked, {})) {
        done();
        loop.time.advance(0s);
      }
  }
  Task<void> record(Task<Result<>> task) { results.push_back(co_await std::move(task)); }
  void start(Task<Result<>> task) {
    scope.spawn(record(std::move(task)));
    loop.time.advance(0s);
  }
  void access(UserPath path, bool blocks = false) {
    const auto work = [this, blocks](HostFiles&, const std::string&) {
      loop.has_blocked = blocks;
      return Result<>{};
    };
    start(shares.access(std::move(path), work));
  }
  std::vector<std::string> survey(UserPaths paths) {
    std::vector<std::string> names;
    const auto ask = [&]() -> Task<void> {
      for (const auto& share : co_await shares.survey(paths)) names.push_back(share.source);
    };
    scope.spawn(ask());
    loop.time.advance(3s);
    return names;
  }
  size_t timeout_count() const {
    return std::ranges::count_if(results,
                                 [](const Result<>& r) { return !r && r.error().is(kUnresponsiveShare); });
  }
};

TEST_CASE("shares: a hundred operations on a hung share take one thread, and delay no others") {
  ShareFixture f;
  for (int i = 0; i < 100; ++i) f.access(UserPath("/mnt/nas/" + std::to_string(i)));
  CHECK(f.results.empty());
  CHECK(f.loop.blocked.size() == 1);

  for (const char* path : {"/srv/data", "/home/ana", "/mnt/other/x", "/mnt/nas2"}) f.access(UserPath(path));
  CHECK(f.results.size() == 4);
  f.resume();
  CHECK(f.results.size() == 104);
  CHECK(f.timeout_count() == 0);
}

TEST_CASE("shares: the mount points of a path include those of its links, and are unknown on a hung share") {
  ShareFixture f;
  f.files.entries["/home/ana/films"] = {{S_IFLNK | 0777}, "../../mnt/other/films"};
  const auto expect = [&f](std::string path, std::vector<std::string> expected) -> Task<Result<>> {
    CO_TRY(const auto found, co_await f.shares.list_mount_points(UserPath(path)));
    CHECK(found == expected);
    co_return Result<>{};
  };
  f.start(expect("/mnt/nas/photos", {}));
  f.start(expect("/home/ana/films/new", {"/home", "/mnt/other"}));
  f.start(expect("/srv/data", {}));
  CHECK(f.results.size() == 2);
  f.loop.time.advance(kShareTimeout);
  CHECK(f.timeout_count() == 1);
}

TEST_CASE("shares: operations fail after the timeout, then at once, and work again when the share returns") {
  ShareFixture f;
  f.access(UserPath("/mnt/nas/photos"));
  f.loop.time.advance(kShareTimeout);
  REQUIRE(f.timeout_count() == 1);
  CHECK(f.results[0].error().message ==
        "cannot access /mnt/nas/photos: the share at /mnt/nas does not respond");

  f.access(UserPath("/mnt/nas/films"));
  CHECK(f.timeout_count() == 2);
  f.resume();
  f.access(UserPath("/mnt/nas/films"));
  CHECK(f.results.at(2));
}

TEST_CASE("shares: every way to a hung share waits for the same probe") {
  ShareFixture f;
  REQUIRE(f.files.symlink("/mnt/nas/photos", "/absolute"));
  REQUIRE(f.files.symlink("../mnt/nas", "/home/relative"));
  REQUIRE(f.files.symlink("/mnt/nas", "/mnt/other/link"));
  for (const char* path : {"/absolute", "/home/relative/x", "/mnt/other/link/x", "/srv/../mnt//./nas",
                           "/mnt/nas/../other", "/volumes/bound/x"})
    f.access(UserPath(path));
  f.access(UserPath::tree("/mnt"));
  CHECK(f.results.empty());
  CHECK(f.loop.blocked.size() == 1);

  REQUIRE(f.files.symlink("/loop", "/loop"));
  for (const char* path : {"/mnt", "/loop", "/"}) f.access(UserPath(path));
  CHECK(f.results.size() == 3);
}

TEST_CASE("shares: a file system that responds only to probes holds a few threads") {
  ShareFixture f;
  for (int i = 0; i < 100; ++i) f.access(UserPath("/mnt/other/x"), /*blocks=*/true);
  CHECK(f.loop.blocked.size() == 4);
  f.loop.time.advance(kShareTimeout);
  CHECK(f.timeout_count() == 100);
  CHECK(f.survey({}) == std::vector<std::string>{"other:"});
}

TEST_CASE("shares: long work lasts until its share stops responding") {
  ShareFixture f;
  const auto work = [&f](HostFiles&) {
    f.loop.has_blocked = true;
    return Result<>{};
  };
  f.start(f.shares.access_all({UserPath("/mnt/other")}, work));
  f.loop.time.advance(1h);
  CHECK(f.results.empty());
  f.hung.insert("/mnt/other");
  f.loop.time.advance(3min);
  CHECK(f.timeout_count() == 1);
}

TEST_CASE("shares: few volumes at a time wait in the kernel for one server") {
  ShareFixture f;
  const auto mount = [&f]() -> Task<Result<>> {
    co_await blocking(f.loop, [&f] { return f.loop.has_blocked = true; });
    co_return Result<>{};
  };
  for (int i = 0; i < 100; ++i) f.start(f.shares.mount_from("192.0.2.1", mount()));
  f.loop.time.advance(kShareTimeout);
  CHECK(f.loop.blocked.size() == 4);
  CHECK(f.timeout_count() == 96);
  CHECK(f.survey({}) == std::vector<std::string>{"192.0.2.1"});
}

TEST_CASE("shares: a survey names the hung shares that are in use and still mounted") {
  ShareFixture f;
  CHECK(f.survey({UserPath("/mnt/other")}).empty());
  f.hung.insert("/mnt/other");
  CHECK(f.survey({UserPath("/mnt/nas/a"), UserPath("/mnt/other")}) ==
        std::vector<std::string>{"nas:/data", "other:"});
  f.files.mounted.erase("/mnt/other");
  CHECK(f.survey({}) == std::vector<std::string>{"nas:/data"});
  f.resume();
  CHECK(f.survey({UserPath("/mnt/nas/a")}).empty());
}

TEST_CASE("shares: a shutdown does not wait for a hung share") {
  ShareFixture f;
  f.access(UserPath("/mnt/nas"));
  f.shares.shorten_timeouts();
  f.loop.time.advance(2s);
  CHECK(f.timeout_count() == 1);
}

}  // namespace
}  // namespace panal
