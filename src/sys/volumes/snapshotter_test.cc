#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <filesystem>
#include <random>
#include <thread>

#include "filetree/block_checksums.h"
#include "filetree/extent_diff.h"
#include "filetree/manifest.h"
#include "sys/volumes/pool_daemon_test.h"

namespace panal {
namespace {

using test::can_mount_pools;
using test::PoolDaemon;
using test::PoolFiles;
using test::with_pool;

// Updates `data` from the older clone to the newer one, as a replica does.
void apply_changed_ranges(std::string& data, const std::string& old_path, const std::string& new_path) {
  const Fd older(::open(old_path.c_str(), O_RDONLY | O_CLOEXEC));
  const Fd newer(::open(new_path.c_str(), O_RDONLY | O_CLOEXEC));
  data.resize(std::filesystem::file_size(new_path));
  CHECK(for_each_changed_range(older.get(), newer.get(), [&](int64_t offset, int64_t length) {
    CHECK(::pread(newer.get(), data.data() + offset, static_cast<size_t>(length), offset) == length);
    return Result<>{};
  }));
}

// `mapped` covers the first 64 KiB of the file, which is never shorter.
void change_randomly(std::mt19937& random, const Fd& file, char* mapped) {
  constexpr int64_t kMappedBytes = 64 << 10;
  const int64_t offset = kMappedBytes + static_cast<int64_t>(random() % (2 << 20));
  const std::string data(1 + random() % 20000, static_cast<char>(1 + random() % 255));
  const auto length = static_cast<int64_t>(data.size());
  const auto kind = random() % 6;
  if (kind == 0) CHECK(::ftruncate(file.get(), offset) == 0);
  if (kind == 1)
    CHECK(::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length) == 0);
  if (kind == 2) CHECK(::fallocate(file.get(), 0, offset, length) == 0);
  if (kind == 3) ++mapped[offset % 8];
  if (kind > 3) CHECK(::pwrite(file.get(), data.data(), data.size(), offset) == length);
}

Task<void> check_random_changes(PoolDaemon& d) {
  CHECK(co_await d.pool.create("v"));
  const Fd file(::open(d.path("db").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  std::string replica(2 << 20, 'x');
  CHECK(write_all(file.get(), replica));
  auto* mapped = static_cast<char*>(::mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0));
  CHECK(co_await d.snapshot());
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be repeatable
  for (int round = 0; round < 30; ++round) {
    CAPTURE(round);
    const std::string base = d.clones(d.latest())["db"];
    for (auto changes = 1 + random() % 3; changes > 0; --changes) change_randomly(random, file, mapped);
    CHECK(co_await d.snapshot());
    apply_changed_ranges(replica, base, d.clones(d.latest())["db"]);
    CHECK((replica == read_file(d.path("db"))));
  }
  ::munmap(mapped, 4096);
}

}  // namespace

TEST_CASE("snapshots: they share unchanged files, and an unchanged volume gets none" *
          doctest::skip(!can_mount_pools())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    CHECK(co_await d.pool.create("v"));
    CHECK(make_dirs(d.path("a")));
    for (const char* name : {"a/same", "a.edited", "z"}) CHECK(write_file(d.path(name), "1"));
    const PoolFiles first = d.live_contents();
    CHECK((co_await d.snapshot())->size_bytes == 3);
    CHECK_FALSE((co_await d.snapshot())->changed);
    CHECK(co_await d.pool.copy_snapshot("v", "s1", "named"));

    const auto mtime = std::filesystem::last_write_time(d.path("a.edited"));
    CHECK(write_file(d.path("a.edited"), "2"));
    std::filesystem::last_write_time(d.path("a.edited"), mtime);
    CHECK((co_await d.snapshot())->changed);
    CHECK(d.clones("s1")["a/same"] == d.clones("s2")["a/same"]);
    ::unlink(d.path("z").c_str());
    CHECK((co_await d.snapshot())->changed);

    const std::string unreferenced = d.clones("s1")["z"];
    CHECK(co_await d.pool.remove_snapshots("v", {"s1", "s2", "missing"}));
    CHECK(co_await d.pool.list_snapshots("v") == std::vector<std::string>{"named", "s3"});
    CHECK(d.contents("named") == first);
    CHECK(co_await d.pool.remove_snapshots("v", {"named"}));
    CHECK_FALSE(exists(unreferenced));
    CHECK(d.contents("s3") == d.live_contents());

    // The file in a renamed directory keeps its inode and ctime.
    CHECK(::rename(d.path("a").c_str(), d.path("b").c_str()) == 0);
    CHECK(write_file(d.path("a"), "3"));
    CHECK((co_await d.snapshot())->changed);
    CHECK(d.contents("s4") == PoolFiles{{"a", "3"}, {"a.edited", "2"}, {"b/same", "1"}});

    // A damaged manifest serves as no previous snapshot.
    std::filesystem::resize_file(d.pool.snapshot_tree("v", "s4").manifest_path, 100);
    CHECK((co_await d.snapshot())->changed);
    CHECK(d.contents("s5") == d.live_contents());

    // It does not keep the clones of other snapshots from being removed either.
    const std::string last_used_by_s3 = d.clones("s3")["a/same"];
    CHECK(co_await d.pool.remove_snapshots("v", {"s3"}));
    CHECK_FALSE(exists(last_used_by_s3));
    CHECK(d.contents("s5") == d.live_contents());
  });
}

TEST_CASE("snapshots: deferred checksums are inherited from the last snapshot that had any" *
          doctest::skip(!can_mount_pools())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    constexpr uint32_t kMarker = 42;  // Only inheritance can carry it to another clone.
    CHECK(co_await d.pool.create("v"));
    CHECK(write_file(d.path("db"), std::string(2 * kChecksumBlockBytes, 'a')));
    CHECK(co_await d.snapshot());
    CHECK(BlockChecksums::open(d.clones("s1")["db"]).value().replace(0, kMarker));

    const std::string block(kChecksumBlockBytes, 'b');
    const Fd file(::open(d.path("db").c_str(), O_WRONLY | O_CLOEXEC));
    CHECK(::pwrite(file.get(), block.data(), block.size(), kChecksumBlockBytes) == kChecksumBlockBytes);
    const SnapshotOptions last{.name = "last", .previous = "s1", .defers_checksums = true};
    CHECK(co_await d.pool.take_snapshot("v", last));
    CHECK_FALSE(BlockChecksums::open(d.clones("last")["db"]));
    CHECK(co_await d.pool.remove_snapshots("v", {"s1"}));

    // The move is cancelled, and the application writes another file.
    CHECK(write_file(d.path("other"), "1"));
    const SnapshotOptions next{.name = "next", .previous = "last"};
    CHECK(co_await d.pool.take_snapshot("v", next));
    CHECK(BlockChecksums::open(d.clones("next")["db"]).value().read(0, 2).value() ==
          std::vector{kMarker, block_checksum(block)});
  });
}

TEST_CASE("snapshots: they lack no file on which a process has a write lease" *
          doctest::skip(!can_mount_pools())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    CHECK(co_await d.pool.create("v"));
    CHECK(write_file(d.path("f"), "data"));
    static int leased_fd = -1;
    const Fd file(::open(d.path("f").c_str(), O_RDWR | O_CLOEXEC));
    leased_fd = file.get();
    CHECK(::fcntl(leased_fd, F_SETLEASE, F_WRLCK) == 0);
    // The kernel sends this signal when another process opens the file.
    const auto old_handler = ::signal(SIGIO, [](int) { ::fcntl(leased_fd, F_SETLEASE, F_UNLCK); });
    CHECK(co_await d.snapshot());
    CHECK((::signal(SIGIO, old_handler) != SIG_ERR));
    CHECK(d.contents("s1") == PoolFiles{{"f", "data"}});
  });
}

TEST_CASE("snapshots: changed ranges reproduce writes, holes, truncations and writes to memory maps" *
          doctest::skip(!can_mount_pools())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    co_await check_random_changes(d);
    // The pool's own file system serves as a data root with reflinks.
    std::thread([&] {
      PoolDaemon(d.path(""), d.path("")).run([](PoolDaemon& inner) -> Task<void> {
        CHECK(co_await inner.pool.create("v"));
        CHECK(inner.pool.status().kind == PoolStatus::Kind::kDataRoot);
        CHECK(co_await inner.snapshot());
      });
    }).join();
  });
}

TEST_CASE("snapshots: they are consistent while a process writes and swaps a directory for a symlink" *
          doctest::skip(!can_mount_pools() || test::freezer_roots().empty())) {
  for (const auto& root : test::freezer_roots()) {
    CAPTURE(root);
    const test::PrivateDirectory dir;
    CHECK(make_dirs(dir.path + "/outside"));
    CHECK(write_file(dir.path + "/outside/secret", "secret"));
    PoolDaemon(dir.path, dir.path, root).run([&](PoolDaemon& d) -> Task<void> {
      CHECK(co_await d.pool.create("v"));
      CHECK(make_dirs(d.path("dir")));
      CHECK(::symlink((dir.path + "/outside").c_str(), d.path("link").c_str()) == 0);
      for (const char* name : {"dir/file", "first", "second"})
        CHECK(write_file(d.path(name), std::string(2 << 20, 0)));
      const Fd volume(::open(d.path("").c_str(), O_RDONLY | O_CLOEXEC));
      const Fd first(::open(d.path("first").c_str(), O_WRONLY | O_CLOEXEC));
      const Fd second(::open(d.path("second").c_str(), O_WRONLY | O_CLOEXEC));
      constexpr size_t kOffset = 1 << 20;
      uint64_t counter = 0;
      test::CgroupProcess writer(root, [&] {
        ++counter;
        for (const int fd : {first.get(), second.get()})
          if (::pwrite(fd, &counter, sizeof counter, kOffset) < 0) ::_exit(1);
        ::renameat2(volume.get(), "dir", volume.get(), "link", RENAME_EXCHANGE);
        ::usleep(20);
      });
      const std::vector<VolumeUser> users{{"id", writer.cgroup}};
      while (d.count < 8) {
        const auto result = co_await d.snapshot(users);
        REQUIRE_MESSAGE(result, result.error().message);
        PoolFiles files = d.contents(d.latest());
        CHECK(files.size() == 3);
        CHECK((files.contains("dir/file") || files.contains("link/file")));
        CHECK(static_cast<uint8_t>(files["first"][kOffset] - files["second"][kOffset]) <= 1);
        CHECK(writer.freezer.is_thawed());
      }

      CHECK(write_file(d.path("more"), "1"));
      const auto too_slow = co_await d.snapshot(users, 1ns);
      CHECK(too_slow.error().is(kPauseTooLong));
      CHECK(too_slow.error().message.contains("set max-pause="));
      CHECK(writer.freezer.is_thawed());
      CHECK(list_dir_or_empty(d.pool.snapshot_tree("v", "").content_dir).size() == 8);
    });
  }
}

TEST_CASE("snapshots: a group shows one instant, and gives only its changed volumes a snapshot" *
          doctest::skip(!can_mount_pools() || test::freezer_roots().empty())) {
  const test::PrivateDirectory dir;
  const std::string root = test::freezer_roots().front();
  PoolDaemon(dir.path, dir.path, root).run([&](PoolDaemon& d) -> Task<void> {
    const std::vector<std::string> ids{"v", "idle", "second"};
    for (const std::string& id : ids) {
      CHECK(co_await d.pool.create(id));
      CHECK(write_file(d.pool.data_path(id) + "/n", std::string(1, 0)));
    }
    std::map<std::string, std::string> latest;
    std::function<std::vector<VolumeUser>()> users;
    const auto take = [&](std::string name) -> Task<Result<std::vector<SnapshotResult>>> {
      std::vector<SnapshotRequest> requests;
      requests.reserve(ids.size());
      for (const std::string& id : ids) requests.push_back({id, {name, latest[id], users, 1min}});
      auto results = co_await d.pool.take_snapshots(std::move(requests));
      for (size_t i = 0; results && i < ids.size(); ++i)
        if ((*results)[i].changed) latest[ids[i]] = name;
      co_return results;
    };
    const auto counter_in = [&](const std::string& id) {
      return read_file(d.clones(latest[id], id)["n"]).value()[0];
    };
    CHECK(co_await take("first"));
    CHECK(std::ranges::none_of((co_await take("none")).value(), &SnapshotResult::changed));
    CHECK((co_await take("first")).error().code == Code::kConflict);

    const Fd first(::open(d.path("n").c_str(), O_WRONLY | O_CLOEXEC));
    const Fd second(::open((d.pool.data_path("second") + "/n").c_str(), O_WRONLY | O_CLOEXEC));
    uint8_t counter = 0;
    test::CgroupProcess writer(root, [&] {
      ++counter;
      for (const int fd : {first.get(), second.get()})
        if (::pwrite(fd, &counter, 1, 0) < 0 || ::usleep(20) != 0) ::_exit(1);
    });
    users = [&] { return std::vector<VolumeUser>{{"id", writer.cgroup}}; };
    for (int round = 0; round < 8; ++round) {
      const auto results = (co_await take("s" + std::to_string(round))).value();
      CHECK(static_cast<uint8_t>(counter_in("v") - counter_in("second")) <= 1);
      CHECK_FALSE(results[1].changed);
      CHECK(results[0].time == results[1].time);
    }

    // The users are also listed right before the pause, when each earlier scan has found "idle" unchanged.
    CHECK(write_file(d.path("other"), "change"));
    int call_count = 0;
    users = [&] {
      if (++call_count == 2 * std::ssize(ids)) CHECK(write_file(d.pool.data_path("idle") + "/n", "x"));
      return std::vector<VolumeUser>{{"id", writer.cgroup}};
    };
    CHECK((co_await take("late")).value()[1].changed);
    CHECK(counter_in("idle") == 'x');
  });
}

}  // namespace panal
