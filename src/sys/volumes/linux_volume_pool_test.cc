#include "sys/volumes/linux_volume_pool.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <filesystem>
#include <random>
#include <thread>

#include "filetree/extent_diff.h"
#include "filetree/manifest.h"
#include "sys/volumes/pool_test.h"

namespace panal {
namespace {

using PoolFiles = std::map<std::string, std::string>;

using test::can_mount_images;
using test::can_mount_pools;

// One run of a daemon. The pool stays mounted afterwards.
struct PoolDaemon {
  PoolDaemon(const std::string& data_root, const std::string& exec_root,
             const std::string& cgroup_root = "/sys/fs/cgroup")
      : snapshotter(loop, gate, Deadlines(exec_root + "/watchdog", cgroup_root),
                    [](const Deadlines&) { return Result<>{}; }),
        pool(loop, snapshotter, data_root, {}) {}

  void run(const std::function<Task<void>(PoolDaemon&)>& test) {
    const auto run_and_stop = [&]() -> Task<void> {
      co_await test(*this);
      co_await pool.stop();
      loop.stop();
    };
    Scope scope;
    loop.post([&] { scope.spawn(run_and_stop()); });
    loop.run();
  }

  // Takes the next snapshot of the volume "v".
  Task<Result<SnapshotResult>> snapshot(std::vector<VolumeUser> users = {}, Duration max_pause = 1min) {
    SnapshotOptions options{"s" + std::to_string(count + 1), latest(), [users] { return users; }, max_pause};
    auto result = co_await pool.take_snapshot("v", std::move(options));
    if (result && result->changed) ++count;
    co_return result;
  }
  std::string latest() const { return "s" + std::to_string(count); }
  std::string path(const std::string& name) const { return pool.data_path("v") + "/" + name; }

  // Returns the clone of each regular file, or an empty string if the file is empty.
  PoolFiles clones(const std::string& name, const std::string& id = "v") const {
    const VolumeTree tree = pool.snapshot_tree(id, name);
    const Fd file(::open(tree.manifest_path.c_str(), O_RDONLY | O_CLOEXEC));
    ManifestReader manifest = ManifestReader::open(file.get()).value();
    PoolFiles paths;
    while (const auto entry = manifest.next().value())
      if (entry->is_regular())
        paths[entry->path] = entry->size ? tree.content_dir + "/" + entry->content : "";
    return paths;
  }
  PoolFiles contents(const std::string& name) const {
    PoolFiles files = clones(name);
    for (auto& [path, data] : files) data = data.empty() ? "" : read_file(data).value();
    return files;
  }
  PoolFiles live_contents() const {
    PoolFiles files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path("")))
      if (entry.is_regular_file())
        files[entry.path().string().substr(path("").size())] = *read_file(entry.path());
    return files;
  }

  AsioLoop loop;
  FreezerGate gate{loop};
  Snapshotter snapshotter;
  LinuxVolumePool pool;
  int count = 0;
};

void with_pool(const std::function<Task<void>(PoolDaemon&)>& test) {
  const test::PrivateDirectory dir;
  PoolDaemon(dir.path, dir.path).run(test);
}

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

// Writes up to 16 MiB to a new file, and returns how many bytes have fit.
int64_t fill_file(const std::string& path) {
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  const std::string step(1 << 20, 'f');
  for (int i = 0; i < 16 && write_all(file.get(), step);) ++i;
  return ::lseek(file.get(), 0, SEEK_CUR);
}

bool kernel_has_xfs_quotas() { return exists("/proc/fs/xfs/xqmstat"); }

int64_t allocated_size(const std::string& path) {
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0 ? info.st_blocks * 512 : -1;
}

}  // namespace

TEST_CASE("pool: it exists only while it has volumes, and survives restarts and reboots" *
          doctest::skip(!can_mount_pools())) {
  const test::PrivateDirectory dir;
  const auto check_data = [](PoolDaemon& d) -> Task<void> {
    CHECK(co_await d.pool.list() == std::vector<std::string>{"v"});
    CHECK(read_file(d.path("f")) == "data");
    CHECK(d.pool.status().supports_snapshots());
  };
  PoolDaemon(dir.path, dir.path).run([&](PoolDaemon& d) -> Task<void> {
    CHECK(co_await d.pool.list() == std::vector<std::string>{});
    CHECK(list_dir(dir.path).empty());
    CHECK(co_await d.pool.create("v"));
    CHECK(write_file(d.path("f"), "data"));
    CHECK_FALSE(co_await d.pool.create("../w"));
  });
  PoolDaemon(dir.path, dir.path).run(check_data);
  // A container of the previous daemon can keep the image mounted in another namespace.
  Fd held(::open((dir.path + "/pool/volumes/v").c_str(), O_RDONLY | O_CLOEXEC));
  struct stat before{}, after{};
  ::fstat(held.get(), &before);
  ::umount2((dir.path + "/pool/volumes").c_str(), MNT_DETACH);
  PoolDaemon(dir.path, dir.path).run(check_data);
  ::stat((dir.path + "/pool/volumes").c_str(), &after);
  CHECK(before.st_dev == after.st_dev);
  held.reset();
  ::umount((dir.path + "/pool/volumes").c_str());
  PoolDaemon(dir.path, dir.path).run([&](PoolDaemon& d) -> Task<void> {
    co_await check_data(d);
    CHECK(co_await d.pool.remove("v"));
    CHECK(list_dir(dir.path).empty());
  });
}

TEST_CASE("pool: an image grows and shrinks without losing data, and every usable block is allocated" *
          doctest::skip(!can_mount_images())) {
  const test::PrivateDirectory dir;
  const std::string path = dir.path + "/pool/image";
  PoolDaemon(dir.path, dir.path).run([](PoolDaemon& d) -> Task<void> { CHECK(co_await d.pool.create("v")); });
  const PoolImage image(path, dir.path + "/pool/volumes");
  const std::string file = dir.path + "/pool/volumes/v/data/f";
  const std::string data(1 << 20, 'd');
  CHECK(write_file(file, data));
  for (const int64_t steps : {4, -8, 2, 10, -12}) {
    CAPTURE(steps);
    const int64_t free_before = image.space().free_bytes;
    const int64_t allocated_before = allocated_size(path);
    REQUIRE(image.resize(steps * kPoolStepBytes));
    CHECK(std::abs(image.space().free_bytes - free_before - steps * kPoolStepBytes) < kPoolStepBytes / 2);
    CHECK(std::abs(allocated_size(path) - allocated_before - steps * kPoolStepBytes) < 1 << 20);
    CHECK_FALSE(image.has_unexpected_holes());
  }
  REQUIRE(::umount((dir.path + "/pool/volumes").c_str()) == 0);
  REQUIRE(image.mount());
  CHECK((read_file(file) == data));
}

TEST_CASE("pool: without mkfs.xfs or loop devices it states its fallback, and a full disk is an error" *
          doctest::skip(!can_mount_images())) {
  const test::PrivateDirectory dir;
  const auto falls_back_for = [&](const std::string& cause) {
    for (int daemon = 0; daemon < 2; ++daemon)
      PoolDaemon(dir.path, dir.path).run([&](PoolDaemon& d) -> Task<void> {
        CHECK(co_await d.pool.create("v"));
        CHECK(d.pool.status().fallback_reason.contains(cause));
        CHECK((co_await d.snapshot()).error().is(kSnapshotsUnsupported));
        CHECK(list_dir(dir.path + "/pool") == std::vector<std::string>{"fallback", "volumes"});
        if (daemon == 1) CHECK(co_await d.pool.remove("v"));
      });
  };
  const std::string search_path = ::getenv("PATH");
  REQUIRE(::mount("tmpfs", dir.path.c_str(), "tmpfs", 0, "size=100m") == 0);
  PoolDaemon(dir.path, dir.path).run([](PoolDaemon& d) -> Task<void> {
    CHECK((co_await d.pool.create("v")).error().is(kPoolFull));
  });
  ::setenv("PATH", "/nonexistent", 1);
  falls_back_for("install xfsprogs");
  ::setenv("PATH", search_path.c_str(), 1);
  CHECK(::umount(dir.path.c_str()) == 0);

  REQUIRE(::mount("/dev/null", "/dev/loop-control", nullptr, MS_BIND, nullptr) == 0);
  falls_back_for("find a free loop device");
  CHECK(::umount("/dev/loop-control") == 0);
}

TEST_CASE("pool: a full image fails a snapshot, keeps the older ones and can still grow" *
          doctest::skip(!can_mount_images())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    CHECK(co_await d.pool.create("v"));
    co_await d.pool.stop();  // The image no longer grows by itself.
    CHECK(write_file(d.path("f"), "data"));
    CHECK(co_await d.snapshot());
    const Fd filler(::open(d.path("filler").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    for (int64_t size = 0, step = kPoolStepBytes; step >= 4096; step /= 2)
      while (::fallocate(filler.get(), 0, size, step) == 0) size += step;

    CHECK((co_await d.snapshot()).error().is(kPoolFull));
    CHECK(d.contents("s1") == PoolFiles{{"f", "data"}});
    CHECK(co_await d.pool.list_snapshots("v") == std::vector<std::string>{"s1"});
    CHECK((co_await d.pool.reserve(int64_t{1} << 60)).error().is(kPoolFull));
    CHECK(co_await d.pool.reserve(1));
    CHECK(co_await d.snapshot());
  });
}

TEST_CASE("pool: it is full only when it can no longer grow" * doctest::skip(!can_mount_images())) {
  const test::PrivateDirectory dir;
  const auto allocate_all = [](const std::string& path) {
    const Fd filler(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    for (int64_t size = 0, step = kPoolStepBytes; step >= 4096; step /= 2)
      while (::fallocate(filler.get(), 0, size, step) == 0) size += step;
  };
  const std::string disk = dir.path + "/disk", root = dir.path + "/root";
  // NOLINTNEXTLINE(cert-env33-c): the command is a constant of the test.
  REQUIRE(
      std::system(
          fmt::format(
              "mkfs.ext4 -q -m 0 -O ^has_journal {0} 1400M > /dev/null && mkdir {1} && mount -o loop {0} {1}",
              disk, root)
              .c_str()) == 0);
  PoolDaemon(root, dir.path).run([&](PoolDaemon& d) -> Task<void> {
    CHECK(co_await d.pool.create("v"));
    co_await d.pool.stop();  // The image no longer grows by itself.
    allocate_all(d.path("filler"));
    CHECK_FALSE(d.pool.status().is_full);
    allocate_all(root + "/filler");
    CHECK(d.pool.status().is_full);
    CHECK(remove_tree(root + "/filler"));
    CHECK_FALSE(d.pool.status().is_full);
  });
}

TEST_CASE("snapshots: their usage is what they hold beyond the live files" *
          doctest::skip(!can_mount_pools())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    const auto in_mib = [](int64_t bytes) { return (bytes + (1 << 19)) >> 20; };
    CHECK(co_await d.pool.create("v"));
    CHECK(write_file(d.path("deleted"), std::string(2 << 20, 'd')));
    CHECK(::link(d.path("deleted").c_str(), d.path("link").c_str()) == 0);
    CHECK(write_file(d.path("db"), std::string(8 << 20, '1')));
    CHECK(co_await d.snapshot());
    CHECK(in_mib((co_await d.pool.snapshot_usage("v"))->total_bytes) == 0);

    const Fd db(::open(d.path("db").c_str(), O_WRONLY | O_CLOEXEC));
    CHECK(write_all(db.get(), std::string(1 << 20, '2')));
    for (const char* name : {"deleted", "link"}) CHECK(remove_tree(d.path(name)));
    CHECK(co_await d.snapshot());
    CHECK(write_all(db.get(), std::string(4 << 20, '3')));
    SnapshotUsage usage = (co_await d.pool.snapshot_usage("v")).value();
    CHECK(in_mib(usage.bytes_by_name["s1"]) == 2 + 1 + 4);
    CHECK(in_mib(usage.bytes_by_name["s2"]) == 4);
    CHECK(in_mib(usage.total_bytes) == 2 + 1 + 4);
  });
}

TEST_CASE("pool: staged data replaces the volume's only when it is committed" *
          doctest::skip(!can_mount_pools())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    CHECK((co_await d.pool.stage("v")).error().code == Code::kNotFound);
    CHECK(co_await d.pool.create("v"));
    CHECK(write_file(d.path("old"), "1"));
    const std::string staged = (co_await d.pool.stage("v")).value();
    CHECK(write_file(staged + "/new", "2"));
    CHECK(d.live_contents() == PoolFiles{{"old", "1"}});
    CHECK(co_await d.pool.commit_staged("v"));
    CHECK_FALSE(co_await d.pool.commit_staged("v"));
    CHECK(d.live_contents() == PoolFiles{{"new", "2"}});
    CHECK((co_await d.pool.usage("v"))->file_count == 1);
  });
}

TEST_CASE("pool: a size limit stops writes, but neither snapshots nor a restore" *
          doctest::skip(!can_mount_images())) {
  with_pool([](PoolDaemon& d) -> Task<void> {
    constexpr int64_t kLimit = 8 << 20;
    CHECK(co_await d.pool.create("v"));
    CHECK(co_await d.pool.set_size_limit("v", 0));
    if (!kernel_has_xfs_quotas()) {
      CHECK((co_await d.pool.set_size_limit("v", kLimit)).error().is(kSizeLimitUnsupported));
      co_return;
    }
    CHECK(co_await d.pool.set_size_limit("v", kLimit));
    const int64_t written = fill_file(d.path("f"));
    CHECK((written > kLimit / 2 && written <= kLimit));
    CHECK(co_await d.snapshot());
    CHECK(std::ssize(d.contents("s1")["f"]) == written);
    // What only a snapshot holds does not count.
    CHECK(remove_tree(d.path("f")));
    CHECK(fill_file(d.path("g")) > kLimit / 2);

    const std::string staged = (co_await d.pool.stage("v")).value();
    CHECK(fill_file(staged + "/restored") == 2 * kLimit);
    CHECK(co_await d.pool.commit_staged("v"));
    CHECK(co_await d.pool.set_size_limit("v", kLimit));
    CHECK(fill_file(d.path("over")) <= 0);
    CHECK(co_await d.pool.set_size_limit("v", 0));
    CHECK(fill_file(d.path("free")) == 2 * kLimit);

    // The files of an earlier release are in no project.
    CHECK(co_await d.pool.create("old"));
    const std::string old = d.pool.data_path("old");
    CHECK(remove_tree(old));
    CHECK(make_dirs(old + "/dir"));
    CHECK(fill_file(old + "/dir/f") == 2 * kLimit);
    CHECK(co_await d.pool.set_size_limit("old", 3 * kLimit));
    CHECK(fill_file(old + "/dir/g") <= kLimit);
    CHECK(::rename((old + "/dir/f").c_str(), (old + "/f").c_str()) == 0);
  });
}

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
      CHECK(list_dir(d.pool.snapshot_tree("v", "").content_dir).size() == 8);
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
