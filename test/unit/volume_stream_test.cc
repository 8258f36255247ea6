// Runs both ends of replication streams on real files. PANAL_VOLUME_SEEDS sets the number of random
// histories. With TMPDIR on XFS or btrfs, the snapshots are reflinks.
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include <csignal>

#include "base/text.h"
#include "filetree/volume_job.h"
#include "unit/volume_trees.h"
#include "unpack/volume/change_encoder.h"
#include "unpack/volume/journal_player.h"
#include "unpack/volume/posix_acl.h"
#include "unpack/volume/replica.h"
#include "unpack/volume/sender.h"
#include "unpack/volume/staging_area.h"

#include <doctest/doctest.h>  // It comes last, because base/check.h defines CHECK too.

namespace panal::replication {
namespace {

using Mode = SendOptions::Mode;

// Owners, devices and trusted attributes need root.
const bool kLacksRoot = ::geteuid() != 0;

struct StreamFixture {
  test::ScratchDirectory scratch;
  const std::string source = scratch.make("source"), store = scratch.make("store");
  const std::string sender_state = scratch.make("sender-state");
  Replica::Options replica{.data_dir = scratch.make("replica/data"),
                           .state_dir = scratch.make("replica/state")};
  OwnerMap sender_owners;
  std::vector<VolumeTree> snapshots;
  std::optional<int64_t> break_after_bytes;
  bool was_disk_full = false;

  VolumeTree live() const { return {.live_dir = source}; }
  VolumeTree snapshot() {
    return snapshots.emplace_back(
        test::take_test_snapshot(source, store, "manifest" + std::to_string(snapshots.size())));
  }
  std::string difference() const {
    return test::first_difference(test::describe_tree(source), test::describe_tree(replica.data_dir));
  }
  std::string label() const { return Replica::open(replica)->recover().value(); }

  // The receiver runs in a child process.
  Result<SendResult> transfer(VolumeTree tree, Mode mode = Mode::kCopy, std::string label = "label") {
    auto forward = make_pipe().value(), back = make_pipe().value();
    const pid_t child = ::fork();
    if (child == 0) {
      forward.second.reset();
      Channel channel(forward.first.get(), back.second.get());
      const auto received = Replica::open(replica)->receive(channel);
      if (!received && !break_after_bytes && !received.error().is(kPoolFull) &&
          !received.error().is(kReplicaDamaged))
        std::fprintf(stderr, "receiver: %s\n", received.error().message.c_str());
      ::_exit(!received && received.error().is(kPoolFull) ? 1 : 0);
    }
    forward.first.reset();
    back.second.reset();
    SendOptions options{.tree = std::move(tree), .mode = mode, .bases = snapshots, .label = std::move(label)};
    options.on_progress = [&](int64_t done_bytes, int64_t) {
      if (done_bytes >= break_after_bytes.value_or(INT64_MAX)) ::dup2(back.first.get(), forward.second.get());
    };
    Channel channel(back.first.get(), forward.second.get());
    const auto handler = std::signal(SIGPIPE, SIG_IGN);
    auto sent = send_volume(options, sender_owners, sender_state, channel);
    std::signal(SIGPIPE, handler);
    forward.second.reset();
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    REQUIRE(WIFEXITED(status));
    was_disk_full = WEXITSTATUS(status) == 1;
    return sent;
  }
  SendResult must_transfer(VolumeTree tree, Mode mode = Mode::kCopy, std::string label = "label") {
    const auto sent = transfer(std::move(tree), mode, std::move(label));
    REQUIRE_MESSAGE(sent, sent.error().message);
    return *sent;
  }

  // Lets the receiver read these messages.
  Result<std::string> receive(const std::vector<Message>& messages) {
    const Fd input(::memfd_create("input", 0)), output(::memfd_create("output", 0));
    Channel writer(-1, input.get());
    for (const Message& message : messages) REQUIRE(writer.send(message));
    REQUIRE(writer.flush());
    ::lseek(input.get(), 0, SEEK_SET);
    Channel channel(input.get(), output.get());
    return Replica::open(replica)->receive(channel);
  }

  // Commits the changes between two snapshots, applies only `step_count` of them, and returns how many there
  // are.
  size_t crash_while_applying(const VolumeTree& from, const VolumeTree& to, size_t step_count) {
    const std::string state = replica_state_path(replica.state_dir);
    const Fd staging_dir(::open(scratch.make("replica/state/replica/staging").c_str(), O_RDONLY));
    const Fd journal(::open((state + "/journal").c_str(), O_RDWR | O_CREAT | O_EXCL, 0600));
    ConfinedTree tree = ConfinedTree::open(replica.data_dir).value();
    SpaceGuard space(tree.root(), {});
    StagingArea staging(staging_dir.get(), journal.get(), tree, space);
    TreeVersion base = TreeVersion::open(from, OwnerMap(), "").value();
    TreeVersion target = TreeVersion::open(to, OwnerMap(), "").value();
    ChangeEncoder encoder(base, target,
                          {.emit = [&](const Message& message) { return staging.add(message); },
                           .on_difference = [](const std::string&) {},
                           .on_progress = [](int64_t) {}});
    REQUIRE(encoder.run());
    REQUIRE(staging.add(Commit{target.id(), "replayed"}));
    RecordFileReader reader(journal.get());
    JournalPlayer player(staging_dir.get(), tree);
    for (size_t step = 0;; ++step) {
      const Message message = decode_message(reader.next().value()).value();
      if (step < step_count) REQUIRE(player.apply(message));
      if (std::holds_alternative<Commit>(message)) return step + 1;
    }
  }
};

void overwrite(const std::string& path, int64_t offset, std::string_view bytes) {
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT, 0600));
  REQUIRE(write_at(file.get(), offset, bytes));
}

FileEntry regular_entry(std::string path, int64_t size = 0) {
  return {.path = std::move(path), .mode = S_IFREG | 0777, .uid = 1234, .size = size};
}

// Each round changes the source, and then takes one of the ways in which a version reaches a replica.
void run_random_history(uint64_t seed) {
  StreamFixture volumes;
  test::TreeMutator mutator(volumes.source, seed);
  std::mt19937_64 random(seed);
  mutator.mutate(40);
  volumes.must_transfer(volumes.snapshot());
  for (int round = 0; round < 8; ++round) {
    mutator.mutate(1 + static_cast<int>(random() % 30));
    const uint64_t way = random() % 6;
    CAPTURE(round);
    CAPTURE(way);
    if (way == 0) {
      volumes.must_transfer(volumes.live(), Mode::kPreCopy);
      mutator.mutate(15);
      CHECK(!volumes.must_transfer(volumes.live()).compared_hashes);
      REQUIRE(volumes.difference() == "");
    } else if (way == 1) {  // The replica has been the primary, and has diverged.
      REQUIRE(Replica::open(volumes.replica)->detach());
      test::TreeMutator(volumes.replica.data_dir, random()).mutate(20);
    } else if (way == 2) {
      volumes.break_after_bytes = random() % 500'000;
      const std::string before = test::describe_tree(volumes.replica.data_dir);
      const bool has_arrived = volumes.transfer(volumes.snapshot()).has_value();
      volumes.break_after_bytes.reset();
      if (!has_arrived)
        REQUIRE(test::first_difference(before, test::describe_tree(volumes.replica.data_dir)) == "");
      mutator.mutate(5);
    } else if (way == 3) {
      const VolumeTree base = volumes.snapshots.back();
      volumes.crash_while_applying(base, volumes.snapshot(), random() % 40);
      CHECK(volumes.label() == "replayed");
      REQUIRE(volumes.difference() == "");
    }
    CHECK(volumes.must_transfer(volumes.snapshot()).compared_hashes == (way <= 1));
    REQUIRE(volumes.difference() == "");
  }
  CHECK(volumes.must_transfer(volumes.snapshots.back(), Mode::kVerify).damaged_count == 0);
}

}  // namespace

TEST_CASE("volume stream: a replica equals its source after random changes" * doctest::skip(kLacksRoot)) {
  const char* setting = std::getenv("PANAL_VOLUME_SEEDS");
  for (int64_t seed = 1; seed <= parse_int(setting ? setting : "").value_or(4); ++seed) {
    CAPTURE(seed);
    run_random_history(seed);
  }
}

TEST_CASE("volume stream: a crash at any step of an update is replayed" * doctest::skip(kLacksRoot)) {
  for (size_t steps = 0, total = 0; steps <= total; ++steps) {
    StreamFixture volumes;
    const auto at = [&](const char* name) { return volumes.source + "/" + name; };
    volumes.scratch.make("source/dir/sub");
    for (const char* name : {"a", "b", "dir/sub/c", "gone"}) REQUIRE(write_file(at(name), name));
    const VolumeTree base = volumes.snapshot();
    volumes.must_transfer(base);
    // Two files swap their names and change, and a directory and a file swap theirs.
    REQUIRE(::renameat2(AT_FDCWD, at("a").c_str(), AT_FDCWD, at("b").c_str(), RENAME_EXCHANGE) == 0);
    REQUIRE(::renameat2(AT_FDCWD, at("dir").c_str(), AT_FDCWD, at("gone").c_str(), RENAME_EXCHANGE) == 0);
    overwrite(at("a"), 9000, "longer");
    overwrite(at("new"), 0, "new");
    REQUIRE(::link(at("a").c_str(), at("link").c_str()) == 0);
    total = volumes.crash_while_applying(base, volumes.snapshot(), steps);
    CAPTURE(steps);
    CHECK(volumes.label() == "replayed");
    CHECK(volumes.difference() == "");
  }
}

TEST_CASE_FIXTURE(StreamFixture, "volume stream: only changed data is sent" * doctest::skip(kLacksRoot)) {
  overwrite(source + "/large", 0, test::random_bytes(1, 8 * kVolumeChunkBytes));
  overwrite(source + "/sparse", 20 << 20, "end");
  CHECK(must_transfer(live(), Mode::kPreCopy, "").data_bytes == 8 * kVolumeChunkBytes + 3);
  struct stat sparse{};
  REQUIRE(::stat((replica.data_dir + "/sparse").c_str(), &sparse) == 0);
  CHECK(sparse.st_blocks * 512 <= 64 << 10);

  REQUIRE(::rename((source + "/large").c_str(), (scratch.make("source/dir") + "/renamed").c_str()) == 0);
  REQUIRE(::link((source + "/dir/renamed").c_str(), (source + "/link").c_str()) == 0);
  overwrite(source + "/link", 3 * kVolumeChunkBytes + 5, "change");
  CHECK(must_transfer(live(), Mode::kCopy, "final").data_bytes == kVolumeChunkBytes);
  CHECK(difference() == "");
  CHECK(label() == "final");

  REQUIRE(Replica::open(replica)->detach());
  CHECK(label() == "");
  const SendResult by_hashes = must_transfer(live());
  CHECK(by_hashes.compared_hashes);
  CHECK(by_hashes.data_bytes == 0);
}

TEST_CASE_FIXTURE(StreamFixture, "volume stream: a broken transfer resumes with a newer snapshot" *
                                     doctest::skip(kLacksRoot)) {
  constexpr int64_t kSize = 32 * kVolumeChunkBytes;
  overwrite(source + "/file", 0, test::random_bytes(1, kSize));
  break_after_bytes = kSize * 3 / 4;
  CHECK(!transfer(snapshot()));
  CHECK(list_dir_or_empty(replica.data_dir).empty());
  CHECK(label() == "");

  break_after_bytes.reset();
  overwrite(source + "/file", 0, "changed");
  CHECK(must_transfer(snapshot()).data_bytes < kSize / 2);
  CHECK(difference() == "");
}

TEST_CASE_FIXTURE(StreamFixture,
                  "volume stream: verification reports and repairs damage" * doctest::skip(kLacksRoot)) {
  for (const char* name : {"/intact", "/lost", "/rotten"})
    overwrite(source + name, 0, test::random_bytes(1, 300'000));
  const VolumeTree tree = snapshot();
  must_transfer(tree);
  struct stat before{};
  const std::string rotten = replica.data_dir + "/rotten";
  REQUIRE(::stat(rotten.c_str(), &before) == 0);
  overwrite(rotten, 1000, "bit rot");
  REQUIRE(::utimensat(AT_FDCWD, rotten.c_str(), std::array{before.st_atim, before.st_mtim}.data(), 0) == 0);
  // These snapshots have no checksums, so nothing shows which side is right.
  const SendResult undecided = must_transfer(tree, Mode::kVerify);
  CHECK(undecided.undecided.paths == std::vector<std::string>{"/rotten"});
  CHECK(undecided.damaged_count == 0);
  CHECK(read_file(rotten)->contains("bit rot"));
  const SendResult verified = must_transfer(tree, Mode::kVerifyTrustingSender);
  CHECK(verified.damaged_paths == std::vector<std::string>{"/rotten"});
  CHECK(verified.data_bytes == kVolumeChunkBytes);
  CHECK(difference() == "");

  // An increment for a file that the replica has lost fails once, and the next transfer compares hashes.
  REQUIRE(remove_tree(replica.data_dir + "/lost"));
  overwrite(source + "/lost", 0, "change");
  CHECK(!transfer(snapshot()));
  CHECK(must_transfer(snapshot()).compared_hashes);
  CHECK(difference() == "");
}

TEST_CASE_FIXTURE(StreamFixture,
                  "volume stream: a full disk keeps the old version" * doctest::skip(kLacksRoot)) {
  // The mount is private to this process, so nothing remains if the process dies.
  if (::unshare(CLONE_NEWNS) != 0) return;
  REQUIRE(::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0);
  const std::string disk = scratch.make("disk");
  REQUIRE(::mount("tmpfs", disk.c_str(), "tmpfs", 0, "size=20m") == 0);
  replica = {.data_dir = scratch.make("disk/data"), .state_dir = scratch.make("disk/state")};
  overwrite(source + "/file", 0, "old");
  must_transfer(live(), Mode::kCopy, "old");
  const std::string old_version = test::describe_tree(source);

  overwrite(source + "/file", 0, std::string(6 << 20, 'x'));
  CHECK(!transfer(live(), Mode::kCopy, "new"));
  CHECK(was_disk_full);
  CHECK(label() == "old");
  CHECK(test::first_difference(old_version, test::describe_tree(replica.data_dir)) == "");

  replica.grow = [&](int64_t) { ::mount(nullptr, disk.c_str(), nullptr, MS_REMOUNT, "size=512m"); };
  CHECK(transfer(live(), Mode::kCopy, "new"));
  CHECK(difference() == "");
  ::umount2(disk.c_str(), MNT_DETACH);
}

TEST_CASE_FIXTURE(StreamFixture,
                  "volume stream: owners stay as containers see them" * doctest::skip(kLacksRoot)) {
  const auto remap = [](uint32_t base) { return OwnerMap({{{0, base, 65536}}, {{0, base + 1, 65536}}}); };
  const auto acl_for = [](uint32_t uid) {
    return encode_acl(
        {{ACL_USER_OBJ, 6}, {ACL_USER, 6, uid}, {ACL_GROUP_OBJ, 0}, {ACL_MASK, 6}, {ACL_OTHER, 0}});
  };
  const auto capability_for = [](uint32_t root) {
    return std::string("\1\0\0\3\0\x20\0\0", 8) + std::string(12, '\0') +
           std::string(reinterpret_cast<char*>(&root), 4);
  };
  const auto xattr = [](const std::string& path, const char* name) {
    std::string value(256, '\0');
    value.resize(std::max<ssize_t>(::getxattr(path.c_str(), name, value.data(), value.size()), 0));
    return value;
  };
  sender_owners = remap(100'000);
  replica.owners = remap(300'000);
  const std::string file = source + "/file", copy = replica.data_dir + "/file";
  overwrite(file, 0, "data");
  REQUIRE(::chown(file.c_str(), 100'999, 100'051) == 0);
  REQUIRE(::setxattr(file.c_str(), "system.posix_acl_access", acl_for(100'007).data(), acl_for(0).size(),
                     0) == 0);
  REQUIRE(::setxattr(file.c_str(), "security.capability", capability_for(100'000).data(), 24, 0) == 0);
  const VolumeTree tree = snapshot();
  must_transfer(tree);

  struct stat info{};
  REQUIRE(::stat(copy.c_str(), &info) == 0);
  CHECK(std::pair(info.st_uid, info.st_gid) == std::pair(300'999u, 300'051u));
  CHECK(xattr(copy, "system.posix_acl_access") == acl_for(300'007));
  CHECK(xattr(copy, "security.capability") == capability_for(300'000));
  CHECK(must_transfer(tree, Mode::kVerify).damaged_count == 0);
}

TEST_CASE_FIXTURE(StreamFixture,
                  "volume stream: no message reaches a file outside the volume" * doctest::skip(kLacksRoot)) {
  const std::string outside = scratch.make("outside"), victim = outside + "/file";
  REQUIRE(write_file(victim, "untouched"));
  const std::string before = test::describe_tree(outside);
  const PutFile to_directory{{.path = "dir", .mode = S_IFLNK | 0777, .link_target = outside}};
  const PutFile to_file{{.path = "file", .mode = S_IFLNK | 0777, .link_target = victim}};
  const std::vector<std::vector<Message>> streams{
      {PutFile{regular_entry("../../outside/file")}},
      {PutFile{regular_entry(victim)}},
      {PutFile{regular_entry("x"), "../../outside/file"}},
      {HardLink{"x", "../../outside/file"}},
      {Remove{".."}},
      {Remove{""}},
      {to_directory, PutFile{regular_entry("dir/file")}},
      {to_directory, Remove{"dir/file"}},
      {to_directory, MakeDirectory{"dir/new"}},
      {to_directory, HardLink{"x", "dir/file"}},
      {to_directory, FinishDirectory{{.path = "dir", .mode = S_IFDIR | 0777}}},
      {to_file, PutFile{regular_entry("file", 4), "file"}, Data{0, "evil"}},
      {PutFile{regular_entry("x", 4)}, Data{2, "long"}},
      {Data{0, "no file"}},
  };
  for (size_t index = 0; index < streams.size(); ++index) {
    CAPTURE(index);
    REQUIRE(receive({PutFile{regular_entry("file")}, Commit{}}));
    std::vector<Message> messages = streams[index];
    messages.emplace_back(Commit{});
    CHECK(!receive(messages));
    CHECK(test::first_difference(before, test::describe_tree(outside)) == "");
  }
}

}  // namespace panal::replication
