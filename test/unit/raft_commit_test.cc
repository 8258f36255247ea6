// Tests how the leader sends entries and commit indexes to followers.
#include "raft_group.h"

namespace panal::raft {
using namespace test;

TEST_CASE("followers apply a write when it is committed, not with the next tick") {
  Group g;
  g.bootstrap(3);
  (void)g.write("a");
  g.wait_for_agreement({1, 2, 3});
  const Id first = g.leader();
  const auto write_and_step = [&](const std::string& command) {
    g[first].propose(g.now, command, [](Result<Index>) {});
    for (int i = 0; i < 6; ++i) g.step();  // Runs disks and messages without advancing the time.
  };
  write_and_step("b");
  for (const Id id : {1, 2, 3}) CHECK(g.at(id).machine.commands == std::vector<std::string>{"a", "b"});
  // This also holds for a follower whose disk is slower than the majority's.
  const Id slow = first == 3 ? 2 : 3;
  g.stalled.insert(slow);
  write_and_step("c");
  CHECK(g.at(first).machine.commands.back() == "c");
  g.stalled.clear();
  for (int i = 0; i < 6; ++i) g.step();
  CHECK(g.at(slow).machine.commands.back() == "c");
}

TEST_CASE("the log is not resent repeatedly to an unresponsive follower") {
  Group g;
  g.bootstrap(3);
  const Id unresponsive = g.leader() == 3 ? 2 : 3;
  size_t bytes = 0;
  g.should_drop = [&](const Message& m) {
    for (const auto& e : m.entries) bytes += m.to == unresponsive ? e.data.size() : 0;
    return m.to == unresponsive || m.from == unresponsive;
  };
  for (int i = 0; i < 20; ++i) {
    (void)g.write(std::string(100'000, 'x'));
    for (int k = 0; k < 30; ++k) g.tick();
  }
  CHECK(bytes < 4'000'000);  // The log is 2 MB, and must not be resent with each heartbeat.
  g.should_drop = [](const Message&) { return false; };
  g.wait_for_agreement({1, 2, 3});
}

}  // namespace panal::raft
