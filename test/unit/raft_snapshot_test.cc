// Tests Raft snapshots: writing them while the log continues, and downloading them in chunks.
#include "raft_group.h"

namespace panal::raft {
using namespace test;

namespace {

// Three managers that take frequent snapshots. One is down, and the others have compacted the entries that it
// needs.
struct LaggingGroup : Group {
  Id behind = 0;
  size_t written = 0;

  LaggingGroup() {
    retention = {200, 20};
    bootstrap(3);
    behind = leader() == 3 ? 2 : 3;
    crash(behind);
    write_some(3000);
    REQUIRE((*this)[leader()].entry(1) == nullptr);
  }
  void write_some(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      (*this)[leader()].propose(now, "w" + std::to_string(written++), [](Result<Index>) {});
      if (i % 50 == 49) tick();
    }
    CHECK(write("then").has_value());
    ++written;
  }
  void check_all_caught_up() {
    wait_for_agreement({1, 2, 3});
    CHECK(at(behind).machine.commands.size() == written);
  }
};

}  // namespace

TEST_CASE("a lagging manager downloads the snapshot in chunks while writes continue") {
  LaggingGroup g;
  g.boot(g.behind);
  g.wait([&] { return g.chunks_downloaded > 3; });
  g.write_some(1000);  // The leader takes new snapshots meanwhile.
  g.check_all_caught_up();
  CHECK(g.chunks_downloaded >= 10);
  CHECK(g.chunks_downloaded < 45);  // The download does not restart for each of them.
}

TEST_CASE("a download resumes after a broken connection") {
  LaggingGroup g;
  g.boot(g.behind);
  g.wait([&] { return g.chunks_downloaded == 10; });
  g.isolated.insert(g.behind);
  g.write_some(1000);
  g.isolated.clear();
  g.check_all_caught_up();
  CHECK(g.chunks_downloaded < 45);
}

TEST_CASE("a new leader offers its own snapshot to a follower that was downloading the old leader's") {
  LaggingGroup g;
  g.boot(g.behind);
  g.wait([&] { return g.chunks_downloaded > 3; });
  const Id first = g.leader();
  g[first].transfer(g.now, 6 - first - g.behind);
  g.wait([&] { return g.leader() != 0 && g.leader() != first; });
  g.crash(first);
  g.wait([&] { return g[g.behind].applied() > 3000; });
  g.boot(first);
  g.check_all_caught_up();
}

TEST_CASE("a full disk delays taking and installing snapshots, and the group recovers") {
  LaggingGroup g;
  for (const Id id : {1, 2, 3}) g.at(id).disk.full = true;
  g.boot(g.behind);
  g.write_some(500);
  g.wait([&] { return !g[g.behind].write_error().empty(); });
  CHECK(g.at(g.behind).machine.commands.empty());
  for (const Id id : {1, 2, 3}) g.at(id).disk.full = false;
  g.check_all_caught_up();
  const size_t before = g.at(g.leader()).disk.snapshots;
  g.write_some(500);
  CHECK(g.at(g.leader()).disk.snapshots > before);
}

TEST_CASE("a vote is not sent until it is durable") {
  Group g;
  g.bootstrap(3);
  const Id first = g.leader(), follower = first == 1 ? 2 : 1;
  g.at(follower).disk.full = true;
  g.crash(first);
  for (int i = 0; i < 500; ++i) g.tick();
  CHECK(g.leader() == 0);
  CHECK(!g[follower].write_error().empty());
  g.at(follower).disk.full = false;
  CHECK(g.write("a").has_value());
  CHECK(g[follower].write_error().empty());
}

TEST_CASE("a restart loads a snapshot that was written in chunks") {
  LaggingGroup g;
  g.boot(g.behind);
  g.check_all_caught_up();
  for (const Id id : {1, 2, 3}) g.crash(id);
  for (const Id id : {1, 2, 3}) g.boot(id);
  g.check_all_caught_up();
}

}  // namespace panal::raft
