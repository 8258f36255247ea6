#include "node/cluster_events.h"

#include <doctest/doctest.h>

namespace panal {

namespace {

struct EventFixture {
  Store store;
  uint64_t index = 0;

  std::vector<EngineEvent> write(Kind kind, Object object,
                                 std::optional<uint64_t> base_version = std::nullopt) {
    Command command;
    command.time = WallTime(Duration(1000 + index));
    command.put(kind, std::move(object), base_version);
    REQUIRE(store.apply(++index, command).has_value());
    return cluster_events(store);
  }
};

Service make_web_service(uint64_t replicas) {
  Service s;
  s.meta.id = "w";
  s.spec.name = "web";
  s.spec.replicas = replicas;
  return s;
}

}  // namespace

TEST_CASE("an event reports the changed fields and the time of the write") {
  EventFixture t;
  auto events = t.write(Kind::kService, make_web_service(1), 0);
  REQUIRE(events.size() == 1);
  CHECK(events[0].type == "service");
  CHECK(events[0].action == "create");
  CHECK(events[0].scope == "swarm");
  CHECK(events[0].time == WallTime(Duration(1000)));
  CHECK(events[0].attributes == std::map<std::string, std::string>{{"name", "web"}});

  events = t.write(Kind::kService, make_web_service(3), 1);
  REQUIRE(events.size() == 1);
  CHECK(events[0].action == "update");
  CHECK(events[0].attributes ==
        std::map<std::string, std::string>{{"name", "web"}, {"replicas.old", "1"}, {"replicas.new", "3"}});

  CHECK(t.write(Kind::kService, make_web_service(3)).empty());  // A write by the leader, not by a user.
  Service updated = make_web_service(3);
  updated.update = UpdateStatus{.state = UpdateState::kUpdating};
  events = t.write(Kind::kService, updated);
  REQUIRE(events.size() == 1);
  CHECK(events[0].attributes.at("updatestate.new") == "updating");
  CHECK(!events[0].attributes.contains("updatestate.old"));

  ClusterTask task;
  task.meta.id = "t";
  CHECK(t.write(Kind::kTask, task).empty());
}

TEST_CASE("installing a snapshot emits events for the writes that it covers") {
  EventFixture leader, follower;
  for (EventFixture* t : {&leader, &follower}) t->write(Kind::kService, make_web_service(1), 0);
  SecretObject key;
  key.meta.id = "k";
  key.name = "key";
  leader.write(Kind::kSecret, key, 0);
  leader.write(Kind::kService, make_web_service(2), 1);
  REQUIRE(follower.store.restore(leader.store.snapshot()).has_value());
  const auto events = cluster_events(follower.store);
  REQUIRE(events.size() == 2);
  CHECK(events[0].type == "secret");
  CHECK(events[0].action == "create");
  CHECK(events[1].attributes.at("replicas.new") == "2");

  Store restarted;
  REQUIRE(restarted.restore(leader.store.snapshot()).has_value());
  CHECK(cluster_events(restarted).empty());  // The first restore after a start emits no events.
}

}  // namespace panal
