#include "migration/obstacles.h"

#include "base/text.h"

namespace panal::migration {

// Release 0.15.0 recorded neither the number of managers nor the sources of db, which ran on node1.
static Journal journal_of_release_15() {
  Journal journal;
  journal.hostname = "node1";
  journal.ssh_hosts["node2"] = "10.0.0.2";
  journal.placements["s"] = {"a"};
  journal.constraints["db"].nodes = {"a"};
  return journal;
}

TEST_CASE("migration obstacles: the first manager must be neither locked nor demoted") {
  const auto refusal = [](const Journal& journal, const char* state, bool is_manager) {
    const auto checked = check_first_manager(
        journal,
        JsonObject{{"Swarm", JsonObject{{"LocalNodeState", state}, {"ControlAvailable", is_manager}}}});
    return checked ? "" : checked.error().message;
  };
  const Journal first = journal_of_release_15();
  CHECK(refusal(first, "active", true) == "");
  CHECK(refusal(first, "locked", false).contains("'panal swarm unlock'"));
  CHECK(refusal(first, "active", false).contains("'panal node promote node1'"));
  // The other nodes may be in any state, and the daemon may be down.
  CHECK(refusal({}, "locked", false) == "");
  CHECK(refusal({}, "active", false) == "");
  CHECK(refusal(first, "", false) == "");
}

TEST_CASE("migration obstacles: an idle service with an older journal or an older node") {
  Journal journal = journal_of_release_15();
  Inventory first;
  first.swarm = SwarmInventory{};
  const auto obstacles_with = [&](std::string_view node) {
    std::vector<std::string> risks, obstacles;
    check_data_locations(JsonArray{describe_data_locations(journal, first), parse_json(node).value()}, risks,
                         obstacles);
    CHECK(join(risks, " ").contains("service db has no known task"));
    return join(obstacles, " ");
  };
  const char* with_data = R"({"NodeID": "b", "Hostname": "node2", "Volumes": ["data"]})";
  const char* with_other = R"({"NodeID": "b", "Hostname": "node2", "Volumes": ["other"]})";

  SUBCASE("removed") {
    CHECK(obstacles_with(with_other).contains("may have data on node2"));
    CHECK(obstacles_with(R"({"NodeID": "b", "Hostname": "node2"})") == "");
  }
  SUBCASE("scaled to zero") {
    first.swarm->services.push_back(
        parse_json(R"({"ID": "s", "Spec": {"Name": "db", "Mode": {"Replicated": {}},
        "TaskTemplate": {"ContainerSpec": {"Mounts": [{"Type": "volume", "Source": "data"}]}}}})")
            .value());
    CHECK(obstacles_with(with_data).contains("the volume data of node2"));
    CHECK(obstacles_with(with_other) == "");
    journal.constraints.clear();
    CHECK(obstacles_with(with_data).contains("the volume data of node2"));
  }
  SUBCASE("with recorded sources") {
    journal.manager_count = 1;
    journal.constraints["db"].sources = {"data"};
    CHECK(obstacles_with(with_other) == "");
  }
}

}  // namespace panal::migration
