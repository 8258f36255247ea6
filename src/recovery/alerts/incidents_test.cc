#include "recovery/alerts/incidents.h"

namespace panal {
namespace {

Problem node_down_problem(const std::string& name) {
  return {.check = "node-down", .node = name, .kind = "node-down", .object = "node/" + name};
}

const Problem kCrashingService = {.check = "service", .kind = "service-tasks", .object = "service/web"};
const Problem kMissingReplica = {.check = "volumes",
                                 .message = "The replica on node2 is down.",
                                 .node = "node1",
                                 .kind = "volume-degraded",
                                 .object = "volume/db"};

struct IncidentFixture {
  void pass(Duration duration, const std::vector<Problem>& problems) {
    for (const MonoTime end = now + duration; now < end; now += 5s) {
      IncidentTracker::Changes changes = tracker.step({problems, roaming_nodes, now}, open);
      resolved_count += changes.resolved.size();
      for (const auto& group : changes.opened) {
        open.push_back({.problems = group});
        sent.push_back(group);
      }
    }
  }

  IncidentTracker tracker;
  std::vector<Incident> open;
  std::set<std::string> roaming_nodes;
  MonoTime now{1h};
  std::vector<std::vector<Problem>> sent;
  size_t resolved_count = 0;
};

}  // namespace

TEST_CASE_FIXTURE(IncidentFixture, "incidents: an update to a missing image is one alert") {
  pass(10min, {{.check = "update", .kind = "update-paused", .object = "service/web"},
               {.check = "images",
                .message = "No available node has the image wbe of the service web: it does not exist.",
                .kind = "image-missing",
                .object = "image/wbe"}});
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].size() == 2);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a full disk explains a replica that had lagged before") {
  pass(100s, {kMissingReplica});
  pass(10min, {kMissingReplica, {.check = "disk", .node = "node2", .kind = "disk", .object = "node/node2"}});
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].at(0).check == "disk");
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: the volumes of one node share an alert") {
  Problem other = kMissingReplica;
  other.object = "volume/wal";
  pass(10min, {kMissingReplica, other});
  CHECK(sent.size() == 1);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a late consequence is sent only if it outlasts its cause") {
  const Problem disk = {.check = "disk", .node = "node2", .kind = "disk", .object = "node/node2"};
  Problem service = kCrashingService;
  service.message = "mkdir: no space left on device";
  pass(5min, {disk});
  pass(5min, {disk, service});
  pass(3min, {service});
  CHECK(sent.size() == 1);
  pass(2min, {service});
  CHECK(sent.size() == 2);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: short problems are not sent") {
  for (int i = 0; i < 10; ++i) {
    pass(110s, {kCrashingService});
    pass(40s, {});
  }
  CHECK(sent.empty());
}

TEST_CASE_FIXTURE(IncidentFixture,
                  "incidents: a crash loop is one alert, also across a change of the leader") {
  for (int i = 0; i < 20; ++i) {
    pass(60s, {kCrashingService});
    if (i % 5 == 4) tracker = {};
    pass(20s, {});
  }
  CHECK((sent.size() == 1 && resolved_count == 0));
  pass(2min, {});
  CHECK((sent.size() == 1 && resolved_count == 1));
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a dead node explains its effects, but no later fault") {
  pass(15s, {kCrashingService});
  pass(3min, {kCrashingService, node_down_problem("node2")});
  REQUIRE(sent.size() == 1);
  CHECK((sent[0].size() == 2 && sent[0][0].kind == "node-down"));
  pass(1h, {node_down_problem("node2"), kMissingReplica});
  CHECK(sent.size() == 1);

  pass(3min, {node_down_problem("node2"),
              {.check = "service", .kind = "service-tasks", .object = "service/other"}});
  CHECK(sent.size() == 2);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: an effect that outlasts its cause is sent") {
  pass(3min, {node_down_problem("node2")});
  pass(3min, {node_down_problem("node2"), kMissingReplica});
  pass(5min, {kMissingReplica});
  CHECK((sent.size() == 2 && resolved_count == 1));
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a roaming node raises nothing by being away") {
  roaming_nodes = {"node2"};
  pass(1h, {node_down_problem("node2"), kMissingReplica});
  CHECK(sent.empty());
  pass(3min, {{.check = "disk", .node = "node2", .kind = "disk-full", .object = "node/node2"}});
  pass(1h, {node_down_problem("node2")});
  CHECK((sent.size() == 1 && resolved_count == 0));
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a roaming node does not hide the effects of a dead one") {
  roaming_nodes = {"node1"};
  pass(3min, {node_down_problem("node1"), node_down_problem("node2"), kCrashingService});
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].back().object == "service/web");
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: many nodes that fail together are one alert") {
  std::vector<Problem> problems;
  problems.reserve(200);
  for (int i = 0; i < 200; ++i) problems.push_back(node_down_problem("node" + std::to_string(i)));
  pass(3min, problems);
  CHECK(sent.size() == 1);
}

}  // namespace panal
