#include <sys/stat.h>
#include <sys/xattr.h>

#include <filesystem>

#include "filetree/manifest.h"
#include "sys/volumes/pool_daemon_test.h"

namespace panal {
namespace {

using test::can_mount_images;
using test::can_mount_pools;
using test::PoolDaemon;
using test::PoolFiles;
using test::with_pool;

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
    CHECK(list_dir_or_empty(dir.path).empty());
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
    CHECK(list_dir_or_empty(dir.path).empty());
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
        CHECK(list_dir_or_empty(dir.path + "/pool") == std::vector<std::string>{"fallback", "volumes"});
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

}  // namespace panal
