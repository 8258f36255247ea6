#include "alerts/incidents.h"

#include "alerts/titles.h"
#include "doctor/causes.h"
#include "doctor/host_checks.h"
#include "doctor/image_checks.h"
#include "doctor/problem_list.h"
#include "doctor/swarm_checks.h"
#include "doctor/volume_checks.h"
#include "recovery/backups/problems.h"
#include "store/document_codec.h"
#include "swarm/testing/volume_cluster_test.h"

namespace panal {
namespace {

Problem node_down_problem(const std::string& name) {
  return {.kind = ProblemKind::kNodeDown,
          .node = name,
          .object = "node/" + name,
          .subject = ProblemSubject::node(name)};
}

const Problem kCrashingService = {.kind = ProblemKind::kServiceTasks, .object = "service/web"};
const Problem kMissingReplica = {.kind = ProblemKind::kVolumeReplicaBehind,
                                 .message = "The replica on node2 is down.",
                                 .node = "node1",
                                 .object = "volume/db",
                                 .caused_by = causes_on_node("node2")};
const Problem kExhaustedDisk = {.kind = ProblemKind::kDiskFull,
                                .node = "node2",
                                .object = "node/node2",
                                .subject = ProblemSubject::disk("node2")};

struct IncidentFixture {
  void pass(Duration duration, const std::vector<Problem>& problems) {
    for (const MonoTime end = now + duration; now < end; now += 5s) {
      IncidentTracker::Changes changes = tracker.step({problems, roaming_nodes, now, delay}, open);
      resolved_count += changes.resolved.size();
      for (const Incident& ended : changes.partly_resolved) partly_resolved.push_back(ended.problems.size());
      for (const auto& group : changes.opened) {
        Incident& incident = open.emplace_back();
        incident.id = std::to_string(sent.size());
        // The sender stores only these fields.
        for (const Problem& problem : group)
          incident.problems.push_back({.kind = problem.kind, .node = problem.node, .object = problem.object});
        sent.push_back(group);
      }
    }
  }

  // Only the stored state survives.
  void restart() {
    const auto stored = decode_document<AlertState>(encode_json(AlertState{.incidents = open}));
    REQUIRE(stored.has_value());
    open = stored->incidents;
    tracker = {};
  }

  IncidentTracker tracker;
  std::vector<Incident> open;
  std::set<std::string> roaming_nodes;
  MonoTime now{1h};
  Duration delay = kDefaultAlertDelay;
  std::vector<std::vector<Problem>> sent;
  size_t resolved_count = 0;
  std::vector<size_t> partly_resolved;  // the number of problems in each message
};

// The real checks find the problems of a swarm with the nodes a, b and c.
struct AlertedSwarm : IncidentFixture {
  void watch(Duration duration) {
    DoctorReport report = check_swarm(swarm.store, {.now = swarm.now, .self_id = "a", .nodes = surveys});
    if (swarm.store.volume_by_name("data")) check_volumes(swarm.store, {swarm.summary()}, report);
    check_images(swarm.store, shortages, report);
    check_backup_status(backups, &swarm.store, "a", swarm.now, report);
    ProblemHistory().record(report, swarm.now);
    problem_count = report.problems.size();
    pass(duration, report.problems);
  }

  void run_web_on(const std::string& node) {
    ServiceSpec spec = swarm.make_spec("web", 1);
    spec.task.placement.constraints = {"node.hostname==" + node};
    swarm.add_service(spec);
    swarm.advance(1min);
  }

  void send_away(const std::string& node) {
    roaming_nodes.insert(node);
    swarm.set_state(node, NodeState::kDown);
    swarm.advance(1min);
  }

  void record_partial_backup(const BackupGap& gap) {
    backups.target = "/mnt/backups";
    backups.state.last.finished = swarm.now;
    backups.state.last.id = "1";
    backups.state.last.gaps.push_back(gap);
  }

  // Returns the objects of each alert, with the cause first.
  std::string sent_objects() const {
    std::string text;
    for (const auto& group : sent) {
      for (const Problem& problem : group) text += problem.object + " ";
      text.back() = ';';
    }
    return text;
  }

  test::VolumeCluster swarm;
  std::map<std::string, NodeSurvey> surveys;
  std::vector<ImageShortage> shortages;
  BackupStatus backups;
  size_t problem_count = 0;
};

}  // namespace

TEST_CASE_FIXTURE(IncidentFixture, "incidents: an update to a missing image is one alert") {
  pass(10min, {{.kind = ProblemKind::kUpdatePaused,
                .object = "service/web",
                .caused_by = {ProblemSubject::image("wbe")}},
               {.kind = ProblemKind::kImageMissing,
                .message = "No available node has the image wbe of the service web: it does not exist.",
                .object = "image/wbe",
                .subject = ProblemSubject::image("wbe")}});
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].size() == 2);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a full disk explains a replica that had lagged before") {
  pass(100s, {kMissingReplica});
  pass(10min, {kMissingReplica, kExhaustedDisk});
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].at(0).kind.check() == "disk");
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: the volumes of one node share an alert") {
  Problem other = kMissingReplica;
  other.object = "volume/wal";
  pass(10min, {kMissingReplica, other});
  CHECK(sent.size() == 1);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a late consequence is sent only if it outlasts its cause") {
  Problem service = kCrashingService;
  service.caused_by = {kExhaustedDisk.subject};
  pass(5min, {kExhaustedDisk});
  pass(5min, {kExhaustedDisk, service});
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
  Problem service = kCrashingService;
  service.caused_by = {ProblemSubject::node("node2")};
  pass(3min, {service, node_down_problem("node2")});
  REQUIRE(sent.size() == 1);
  CHECK((sent[0].size() == 2 && sent[0][0].kind == ProblemKind::kNodeDown));
  pass(1h, {node_down_problem("node2"), kMissingReplica});
  CHECK(sent.size() == 1);

  pass(3min, {node_down_problem("node2"), {.kind = ProblemKind::kServiceTasks, .object = "service/other"}});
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
  pass(3min, {{.kind = ProblemKind::kDiskFull, .node = "node2", .object = "node/node2"}});
  pass(1h, {node_down_problem("node2")});
  CHECK((sent.size() == 1 && resolved_count == 0));
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a roaming node does not hide the effects of a dead one") {
  roaming_nodes = {"node1"};
  Problem service = kCrashingService;
  service.caused_by = {ProblemSubject::node("node1"), ProblemSubject::node("node2")};
  pass(3min, {node_down_problem("node1"), node_down_problem("node2"), service});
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

TEST_CASE_FIXTURE(AlertedSwarm,
                  "incidents: an absent laptop does not hide a service that fails on the server") {
  send_away("b");
  send_away("c");
  swarm.should_fail = [](const ClusterTask&) { return true; };
  run_web_on("a");
  shortages.push_back(
      {.kind = ImageShortage::Kind::kSingleCopy, .service = "web", .image = "image:1", .node = "a"});
  shortages.back().targets = std::vector<std::string>();
  watch(1h);
  CHECK(problem_count == 4);
  CHECK(sent_objects() == "service/web;");
}

TEST_CASE_FIXTURE(AlertedSwarm, "incidents: an absent laptop explains only what it would fix") {
  run_web_on("b");
  send_away("b");
  shortages.push_back({.service = "web", .image = "image:1"});
  record_partial_backup({.node_id = "b", .node = "b", .is_node_down = true});
  watch(1h);
  CHECK(problem_count == 4);
  CHECK(sent.empty());

  SUBCASE("a service that fits on no node") {
    ServiceSpec spec = swarm.make_spec("huge", 1);
    spec.task.container.image = "huge:1";
    spec.task.reservations.memory_bytes = 1LL << 40;
    swarm.add_service(spec);
    swarm.advance(1min);
    watch(3min);
    CHECK(sent_objects() == "service/huge;");
  }
  SUBCASE("an image that it never had") {
    shortages.push_back({.service = "shop", .image = "typo"});
    watch(3min);
    CHECK(sent_objects() == "image/typo;");
  }
  SUBCASE("a gap in the backup of another node") {
    record_partial_backup({.node_id = "a", .node = "a"});
    watch(3min);
    CHECK(sent_objects() == "backups;");
  }
}

TEST_CASE_FIXTURE(AlertedSwarm, "incidents: a dead node is one alert with its service and its volume") {
  swarm.deploy();
  swarm.lose("a");
  swarm.pass(2min);
  watch(3min);
  restart();
  watch(1h);
  CHECK(sent_objects() == "node/a service/db volume/data;");
}

TEST_CASE_FIXTURE(AlertedSwarm, "incidents: a disk explains failing tasks only if it is known to be full") {
  swarm.should_fail = [](const ClusterTask&) { return true; };
  run_web_on("a");
  HostFacts host{.storage = {.space = DiskSpace{9LL << 30, 0}}};
  NodeSurvey& survey = surveys["a"];
  survey.status = NodeSurvey::Status::kChecked;
  survey.problems = check_host(host);

  SUBCASE("it is full") {
    watch(1h);
    CHECK(sent_objects() == "node/a service/web;");
  }
  SUBCASE("it is almost full") {
    host.storage.space = DiskSpace{9LL << 30, 1LL << 30};
    survey.problems = check_host(host);
    watch(1h);
    CHECK(sent_objects() == "node/a;service/web;");
  }
  SUBCASE("an older node does not say") {
    survey.problems.at(0).extent = ProblemExtent::kUnknown;
    watch(1h);
    CHECK(sent_objects() == "node/a;service/web;");
  }
}

TEST_CASE_FIXTURE(AlertedSwarm, "incidents: only the leader's full disk explains a failed backup") {
  const auto fill_disk = [this](const std::string& node) {
    surveys[node].status = NodeSurvey::Status::kChecked;
    surveys[node].problems = check_host(HostFacts{.storage = {.space = DiskSpace{9LL << 30, 0}}});
  };
  backups.target = "/mnt/backups";
  backups.state.last = {.finished = swarm.now, .error = "no space left on device"};

  SUBCASE("the leader's disk is full") {
    fill_disk("a");
    watch(1h);
    CHECK(sent_objects() == "node/a backups;");
  }
  SUBCASE("another node's disk is full") {
    fill_disk("b");
    watch(1h);
    CHECK(sent.size() == 2);
  }
  SUBCASE("the target is full, too") {
    fill_disk("a");
    backups.state.last.is_target_full = true;
    watch(1h);
    CHECK(sent.size() == 2);
  }
}

TEST_CASE_FIXTURE(AlertedSwarm, "incidents: each loss of the target is sent while a partial backup is open") {
  record_partial_backup({.node_id = "a", .node = "a"});
  watch(3min);
  for (size_t losses = 1; losses <= 2; ++losses) {
    restart();
    backups.state.last.error = "connection refused";
    watch(1min);
    CHECK(sent.size() == losses);
    watch(2min);
    restart();
    watch(1h);
    REQUIRE(sent.size() == losses + 1);
    CHECK(sent.back().at(0).message.starts_with("The last backup has failed"));

    backups.state.last.error.clear();
    watch(3min);
    CHECK((resolved_count == losses && open.size() == 1));
  }
}

TEST_CASE_FIXTURE(AlertedSwarm, "incidents: an open alert of an earlier release is not sent again") {
  const auto stored = decode_document<AlertState>(
      R"({"Incidents":[{"ID":"1","Title":"The last backup has failed","Since":1,"Problems":[)"
      R"({"Check":"backup","Kind":"backup-failed","Object":"backups","Node":"","Since":"2027-01-01T00:00:00Z",)"
      R"("Message":"","Fix":"","Remedy":"manual","RunOn":"","Commands":[]}]}],"Outboxes":{},"Author":"old"})");
  REQUIRE(stored.has_value());
  open = stored->incidents;
  record_partial_backup({.node_id = "a", .node = "a"});
  backups.state.last.error = "connection refused";
  watch(1h);
  CHECK((sent.empty() && resolved_count == 0));
}

TEST_CASE("incidents: a container's crash loop is one, also for a new leader that lacks its facts") {
  const Problem loop = {.kind = ProblemKind::kContainer,
                        .node = "laptop",
                        .object = "container/laptop/web",
                        .caused_by = causes_on_node("laptop")};
  IncidentFixture alerts;
  alerts.roaming_nodes = {"laptop"};
  alerts.pass(10min, {loop});
  alerts.restart();
  alerts.pass(10s, {});
  alerts.pass(10min, {loop});
  alerts.restart();
  alerts.pass(1h, {node_down_problem("laptop")});
  alerts.pass(10min, {loop});
  CHECK(alerts.sent.size() == 1);
  CHECK(alerts.resolved_count == 0);
}

TEST_CASE("incidents: with a short delay, a new leader resolves a host's problem only after its probes") {
  IncidentFixture alerts;
  alerts.delay = 10s;
  alerts.pass(1min, {kExhaustedDisk});
  alerts.restart();
  alerts.pass(50s, {});
  CHECK(alerts.resolved_count == 0);
  alerts.pass(20s, {});
  CHECK(alerts.resolved_count == 1);
}

TEST_CASE("alerts: a held problem opens no incident but keeps one open, and an intended one does neither") {
  IncidentFixture f;
  Problem problem = kCrashingService;
  const auto pass_as = [&](Alerting alerting, Duration duration) {
    problem.alerting = alerting;
    f.pass(duration, {problem});
  };
  pass_as(Alerting::kNever, 10min);
  pass_as(Alerting::kHeld, 10min);
  CHECK(f.sent.empty());
  pass_as(Alerting::kNormal, 5s);
  pass_as(Alerting::kHeld, 10min);
  CHECK(f.open.size() == 1U);
  pass_as(Alerting::kNever, 10min);
  CHECK(f.open.empty());
}

TEST_CASE_FIXTURE(IncidentFixture, "alerts: an explained problem must outlast its cause by the delay") {
  Problem failure{.kind = ProblemKind::kDeploymentFailed, .alerting = Alerting::kExplained};
  pass(10min, {kCrashingService, failure});
  failure.alerting = Alerting::kNormal;
  pass(delay - 10s, {failure});
  CHECK(sent.size() == 1U);
  pass(20s, {failure});
  CHECK(sent.size() == 2U);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a lasting problem does not mute the others of its alert") {
  std::vector<Problem> problems;
  for (const char* name : {"a", "b", "c", "d", "e"})
    problems.push_back({.kind = ProblemKind::kContainer, .object = std::string("container/") + name});
  const Problem repaired = problems.back();
  pass(3min, problems);
  for (; problems.size() > 1; problems.pop_back()) pass(20s, problems);
  pass(1min, problems);
  SUBCASE("with the same leader") {}
  SUBCASE("with a new leader") { restart(); }
  pass(5min, problems);
  CHECK(partly_resolved == std::vector<size_t>{4});
  CHECK(summarize_incident(open.at(0)) == "container/a (container)");

  pass(3min, {problems.front(), repaired});
  REQUIRE(sent.size() == 2);
  CHECK(sent[1].at(0).object == repaired.object);
  pass(3min, {});
  CHECK(resolved_count == 2);
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: a cause that returns is sent again while its effect lasts") {
  pass(3min, {node_down_problem("node2"), kMissingReplica});
  pass(100s, {kMissingReplica});
  SUBCASE("the effect ends soon after its cause") {
    pass(5min, {});
    CHECK((partly_resolved.empty() && resolved_count == 1));
  }
  SUBCASE("the effect lasts") {
    pass(3min, {kMissingReplica});
    pass(3min, {node_down_problem("node2"), kMissingReplica});
    CHECK((partly_resolved.size() == 1 && sent.size() == 2));
  }
}

TEST_CASE_FIXTURE(IncidentFixture, "incidents: the title of many causes has their number and the worst") {
  Problem disk = kExhaustedDisk;
  disk.message = "The disk is full. Pulls fail.";
  pass(3min, {{.kind = ProblemKind::kCgroup, .object = "host"},
              {.kind = ProblemKind::kContainer, .object = "container/a"},
              disk,
              kCrashingService});
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].back().kind == ProblemKind::kCgroup);
  open.at(0).problems.at(0).message = make_problem_title(sent[0].at(0));
  CHECK(summarize_incident(open[0]) == "4 problems, including: node2: The disk is full");
}

}  // namespace panal
