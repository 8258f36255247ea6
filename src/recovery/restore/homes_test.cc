#include "recovery/restore/homes.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

TEST_CASE("restore: a successor becomes the home, unless the machine itself is back") {
  test::Cluster c;
  c.add_node("b");
  c.add_node("back");
  c.store.stacks["shop"].home = ProjectHome{"a", "machine", "a"};
  std::vector<std::string> notes;
  const auto move = [&](const BackupNode& former) {
    return move_homes(c.store, former, *c.store.node("b"), c.now, notes).home_changes;
  };
  CHECK(move({"other", "other", "other"}).empty());
  CHECK(move({"a", "a", "machine"}).at(0).home.node_id == "b");
  CHECK(move({"rejoined", "a", "machine"}).size() == 1);

  c.store.nodes.at("back").description.machine_id = "machine";
  CHECK(move({"a", "a", "machine"}).empty());
}

}  // namespace panal
