// Replicates between two real XFS pools, and damages their sectors as a failing disk does.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/xattr.h>

#include <filesystem>
#include <thread>

#include "filetree/extent_diff.h"
#include "filetree/volume_job.h"
#include "sys/volumes/linux_volume_pool.h"
#include "unit/volume_trees.h"
#include "unpack/volume/backup_writer.h"
#include "unpack/volume/replica.h"
#include "unpack/volume/sender.h"

// It comes last, because base/check.h defines CHECK too.
#include "sys/volumes/pool_test.h"

namespace panal::replication {
namespace {

using DamagedPaths = std::vector<std::string>;
using TransferMode = SendOptions::Mode;

// One node's copy of the volume "v".
struct PoolCopy {
  PoolCopy(AsioLoop& loop, Snapshotter& snapshotter, const std::string& data_root)
      : image(data_root + "/pool/image"), pool(loop, snapshotter, data_root, {}) {
    REQUIRE(make_dirs(data_root));
  }
  std::string path(const std::string& name) const { return pool.data_path("v") + "/" + name; }
  SnapshotStore store() const { return SnapshotStore(pool.data_path("v") + "/.."); }
  Replica::Options replica() const {
    return {.data_dir = pool.data_path("v"),
            .state_dir = pool.state_path("v"),
            .checksums = store().tree(kReceivedSnapshot)};
  }

  std::string read_from_disk(const std::string& name) const {
    const Fd file(::open(path(name).c_str(), O_RDONLY | O_CLOEXEC));
    REQUIRE(::fsync(file.get()) == 0);
    drop_cached_data(file.get());
    return read_all(file.get()).value();
  }
  void write(const std::string& name, int64_t offset, std::string_view bytes) const {
    const Fd file(::open(path(name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(write_at(file.get(), offset, bytes));
  }
  // Overwrites the sector of the image that holds a file's byte at `offset`.
  void damage(const std::string& name, int64_t offset, char fill = '!') const {
    const Fd file(::open(path(name).c_str(), O_RDONLY | O_CLOEXEC));
    ExtentReader extents(file.get());
    Extent extent;
    while (extent.end() <= offset) extent = extents.next().value().value();
    const Fd disk(::open(image.c_str(), O_WRONLY | O_CLOEXEC));
    REQUIRE(
        write_at(disk.get(), extent.physical + (offset - extent.offset) / 512 * 512, std::string(512, fill)));
    REQUIRE(::fsync(disk.get()) == 0);
  }
  // Makes the snapshots look like those of a release before 0.9.
  void forget_checksums() const {
    namespace fs = std::filesystem;
    for (const auto& entry : fs::recursive_directory_iterator(store().clones_dir())) {
      ::removexattr(entry.path().c_str(), "user.panal.crc");
      if (entry.path().extension() == kChecksumFileSuffix) ::unlink(entry.path().c_str());
    }
    for (const std::string& name : store().list())
      ::removexattr(store().tree(name).manifest_path.c_str(), "user.panal.checksums");
    ::unlink(store().tree(kReceivedSnapshot).manifest_path.c_str());
  }

  std::string image;
  LinuxVolumePool pool;
  std::string latest;
};

struct PoolPair {
  const test::PrivateDirectory dir;
  AsioLoop loop;
  FreezerGate gate{loop};
  Snapshotter snapshotter{loop, gate, Deadlines(dir.path + "/watchdog", "/sys/fs/cgroup")};
  PoolCopy first{loop, snapshotter, dir.path + "/first"}, second{loop, snapshotter, dir.path + "/second"};
  PoolCopy *primary = &first, *replica = &second;
  std::string large = test::random_bytes(1, 600'000), small = test::random_bytes(2, 5000);
  int snapshot_count = 0;

  // Runs `test` with the files "large" and "small" on both nodes.
  void run(const std::function<Task<void>()>& test) {
    const auto run_and_stop = [&]() -> Task<void> {
      CHECK(co_await first.pool.create("v"));
      CHECK(co_await second.pool.create("v"));
      first.write("large", 0, large);
      first.write("small", 0, small);
      co_await replicate();
      co_await test();
      co_await first.pool.stop();
      co_await second.pool.stop();
      loop.stop();
    };
    Scope scope;
    loop.post([&] { scope.spawn(run_and_stop()); });
    loop.run();
  }

  Task<SendResult> transfer(TransferMode mode, std::string base = "") {
    const auto forward = make_pipe().value(), back = make_pipe().value();
    std::thread receiver([&] {
      Channel channel(forward.first.get(), back.second.get());
      const auto received = Replica::open(replica->replica())->receive(channel);
      if (!received) std::fprintf(stderr, "receiver: %s\n", received.error().message.c_str());
      if (!received) std::abort();  // The sender would wait forever.
    });
    SendOptions options{.tree = primary->pool.snapshot_tree("v", primary->latest), .mode = mode};
    if (!base.empty()) options.bases.push_back(primary->pool.snapshot_tree("v", base));
    Channel channel(back.first.get(), forward.second.get());
    const SendResult sent = send_volume(options, OwnerMap(), primary->pool.state_path("v"), channel).value();
    receiver.join();
    CHECK(co_await replica->pool.record_checksums("v"));
    co_return sent;
  }
  Task<SendResult> replicate() {
    const std::string base = std::exchange(primary->latest, "s" + std::to_string(++snapshot_count));
    SnapshotOptions options{.name = primary->latest, .previous = base};
    CHECK((co_await primary->pool.take_snapshot("v", std::move(options))).value().changed);
    co_return co_await transfer(TransferMode::kCopy, base);
  }
  Task<SendResult> verify() { return transfer(TransferMode::kVerify); }
  Task<void> check_intact() {
    const SendResult result = co_await verify();
    CHECK(result.damaged_count + result.repairable.count + result.unrecovered.count +
              result.undecided.count ==
          0);
    for (const PoolCopy* copy : {primary, replica}) {
      CHECK((copy->read_from_disk("large") == large));
      CHECK((copy->read_from_disk("small") == small));
    }
  }
  DamagedPaths damaged_in_backup(const std::string& snapshot) const {
    TreeVersion version =
        TreeVersion::open(primary->pool.snapshot_tree("v", snapshot), OwnerMap(), "").value();
    const Fd output(::memfd_create("backup", 0));
    return write_backup(version, output.get()).value().damaged.paths;
  }
};

}  // namespace

TEST_CASE_FIXTURE(PoolPair,
                  "checksums: a damaged replica is repaired" * doctest::skip(!test::can_mount_images())) {
  run([&]() -> Task<void> {
    replica->damage("large", 300'000);
    replica->damage("small", 4500);
    // A later write to the same chunk must not hide the damage.
    primary->write("large", 310'000, large.replace(310'000, 3, "new").substr(310'000, 3));
    co_await replicate();
    const SendResult result = co_await verify();
    CHECK(result.damaged_paths == DamagedPaths{"/large", "/small"});
    CHECK(result.repairable.count + result.unrecovered.count + result.undecided.count == 0);
    co_await check_intact();
  });
}

TEST_CASE_FIXTURE(PoolPair,
                  "checksums: a damaged primary is repaired with its snapshots, and keeps newer writes" *
                      doctest::skip(!test::can_mount_images())) {
  run([&]() -> Task<void> {
    for (const int64_t offset : {8192, 300'000, 599'999}) primary->damage("large", offset);
    primary->damage("small", 0);
    primary->write("large", 310'000, large.replace(310'000, 3, "new").substr(310'000, 3));
    co_await replicate();
    const SendResult result = co_await verify();
    CHECK(result.repairable.paths == DamagedPaths{"/large", "/small"});
    CHECK(result.damaged_count + result.unrecovered.count + result.undecided.count == 0);
    CHECK((replica->read_from_disk("large") == large));
    CHECK(damaged_in_backup("s2") == DamagedPaths{"/large", "/small"});

    // The application replaces one of the damaged blocks, and renames the file.
    large.replace(8192, 4096, 4096, 'n');
    primary->write("large", 8192, large.substr(8192, 4096));
    std::filesystem::rename(primary->path("large"), primary->path("renamed"));
    const auto mtime = std::filesystem::last_write_time(primary->path("small"));
    CHECK(co_await primary->pool.repair("v", {}));
    CHECK(std::filesystem::last_write_time(primary->path("small")) == mtime);
    CHECK(damaged_in_backup("s1").empty());
    CHECK(damaged_in_backup("s2").empty());
    std::filesystem::rename(primary->path("renamed"), primary->path("large"));
    co_await replicate();
    co_await check_intact();
  });
}

TEST_CASE_FIXTURE(PoolPair, "checksums: two damaged sides repair each other, or stay until a person chooses" *
                                doctest::skip(!test::can_mount_images())) {
  run([&]() -> Task<void> {
    primary->damage("large", 0);
    replica->damage("large", 4096);
    primary->damage("small", 0, 'p');
    replica->damage("small", 0, 'r');
    const SendResult result = co_await verify();
    CHECK(result.repairable.paths == DamagedPaths{"/large"});
    CHECK(result.damaged_paths == DamagedPaths{"/large"});
    CHECK(result.unrecovered.paths == DamagedPaths{"/small"});
    CHECK(co_await primary->pool.repair("v", {}));
    CHECK(primary->read_from_disk("small").starts_with("pppp"));
    CHECK(replica->read_from_disk("small").starts_with("rrrr"));

    CHECK((co_await transfer(TransferMode::kVerifyTrustingSender)).damaged_paths == DamagedPaths{"/small"});
    CHECK(co_await primary->pool.repair("v", {}));
    small.replace(0, 512, 512, 'p');
    co_await check_intact();
  });
}

TEST_CASE_FIXTURE(PoolPair, "checksums: damage from before their recording overwrites nothing" *
                                doctest::skip(!test::can_mount_images())) {
  run([&]() -> Task<void> {
    primary->forget_checksums();
    replica->forget_checksums();
    primary->damage("large", 300'000);
    for (const char* new_file : {"a", "b"}) {
      const SendResult result = co_await verify();
      CHECK(result.undecided.paths == DamagedPaths{"/large"});
      CHECK(result.damaged_count + result.repairable.count + result.unrecovered.count == 0);
      CHECK((replica->read_from_disk("large") == large));
      primary->write(new_file, 0, "This snapshot also records the checksums of the older files.");
      co_await replicate();
    }
    primary->damage("small", 0);
    CHECK((co_await verify()).repairable.paths == DamagedPaths{"/small"});
  });
}

TEST_CASE_FIXTURE(PoolPair,
                  "checksums: a damaged replica that becomes the primary does not spread its damage" *
                      doctest::skip(!test::can_mount_images())) {
  run([&]() -> Task<void> {
    replica->damage("large", 300'000);
    std::swap(primary, replica);
    CHECK(Replica::open(primary->replica())->detach());
    primary->write("large", 310'000, large.replace(310'000, 3, "new").substr(310'000, 3));
    const SendResult result = co_await replicate();
    CHECK(result.compared_hashes);
    CHECK(result.repairable.paths == DamagedPaths{"/large"});
    CHECK((replica->read_from_disk("large") == large));
    CHECK(!primary->store().open_manifest(kReceivedSnapshot));
    CHECK(co_await primary->pool.repair("v", {}));
    co_await check_intact();
    CHECK((co_await replica->pool.list_snapshots("v")).value() == std::vector<std::string>{"s1"});
  });
}

TEST_CASE_FIXTURE(PoolPair, "checksums: they follow writes, holes and truncations without reporting damage" *
                                doctest::skip(!test::can_mount_images())) {
  run([&]() -> Task<void> {
    std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be repeatable
    const Fd file(::open(primary->path("large").c_str(), O_RDWR | O_CLOEXEC));
    for (int round = 0; round < 25; ++round) {
      CAPTURE(round);
      // The size often crosses the limit of checksums in an attribute.
      const auto position = [&] { return static_cast<int64_t>(1 + random() % 300'000); };
      primary->write("large", position(), test::random_bytes(random(), 1 + random() % 9000));
      if (random() % 2 == 0) CHECK(::ftruncate(file.get(), position()) == 0);
      if (const int64_t offset = position(); random() % 2 == 0)
        CHECK(punch_hole(file.get(), {offset, offset + 20'000}));
      large = read_file(primary->path("large")).value();
      const std::vector<std::string> older{primary->latest};
      CHECK((co_await replicate()).unrecovered.count == 0);
      CHECK(co_await primary->pool.remove_snapshots("v", older));
      co_await check_intact();
    }
    // Both sides still have checksums.
    primary->write("large", 0, large.replace(0, 3, "new").substr(0, 3));
    co_await replicate();
    replica->damage("large", 0);
    CHECK((co_await verify()).damaged_paths == DamagedPaths{"/large"});
    primary->damage("large", 0);
    CHECK((co_await verify()).repairable.paths == DamagedPaths{"/large"});
  });
}

}  // namespace panal::replication
