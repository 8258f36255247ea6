#include "doctor/volume_checks.h"

#include "doctor/node_checks.h"
#include "swarm/testing/leaving_data_test.h"
#include "swarm/testing/volume_cluster_test.h"

namespace panal {
namespace {

struct CheckedVolume : test::VolumeCluster {
  // The replica on b is 42 seconds behind.
  void deploy_and_replicate(const Labels& options = {}) {
    deploy(options);
    report_of("b").snapshot_time = now - 42s;
    send("b");
  }
  void deploy_with_local_volume() {
    mount().driver_name.clear();
    submit(create_command());
    settle();
  }
  DoctorReport check() const {
    DoctorReport result;
    check_volumes(store, store.volume_by_name("data") ? std::vector{summary()} : std::vector<VolumeSummary>{},
                  result);
    return result;
  }
};

}  // namespace

TEST_CASE("doctor: a healthy volume is a note with its primary, replicas and lag") {
  CheckedVolume c;
  c.deploy_and_replicate();
  CHECK(c.check().problems.empty());
  CHECK(c.check().notes.at(0) == "Volume data has its primary on a, and a replica on b (lag 42s).");
}

TEST_CASE("doctor: the volumes of a dead primary come before its removal") {
  CheckedVolume c;
  c.deploy_and_replicate();
  c.lose("a");
  DoctorReport report;
  check_nodes(c.store, report);
  const Problem& problem = report.problems.at(0);
  CHECK(problem.remedy == Remedy::kStartNode);
  CHECK(problem.fix.contains("Before that, fail over"));
  CHECK(problem.commands.front() == "panal volume status");
  CHECK(problem.commands.back() == "panal node rm a");
}

TEST_CASE("doctor: a volume whose primary cannot take snapshots must move") {
  CheckedVolume c;
  c.deploy_and_replicate();
  VolumeSummary summary = c.summary();
  summary.defects = {{VolumeDefect::Kind::kTooFewReplicas, "a cannot take snapshots", "a"}};
  DoctorReport report;
  check_volumes(c.store, {summary}, report);
  CHECK(report.problems.at(0).commands == std::vector<std::string>{"panal volume move data NODE"});
}

TEST_CASE("doctor: a failover is suggested only if a replica can take over") {
  CheckedVolume c;
  c.deploy_and_replicate();
  c.lose("a");
  c.report_of("b").snapshot_time = c.now - 42s;
  c.send("b");
  const Problem problem = c.check().problems.at(0);
  CHECK(problem.fix.contains("fail over to b, which has the data as of 42s ago"));
  CHECK(problem.commands.at(0) == "panal volume failover data");
  CHECK((problem.remedy == Remedy::kStartNode && problem.node == "a"));

  c.lose("b");
  CHECK(c.check().problems.at(0).commands.empty());
  CHECK(c.check().problems.at(0).message.contains("start a or b"));
}

TEST_CASE("doctor: missing replicas, warnings and diverged data are separate problems") {
  CheckedVolume c;
  c.deploy_and_replicate({{"replicas", "3"}, {"keep", "daily:7"}});
  c.report_of("a").warnings = {"the last backup failed: no such directory"};
  c.report_of("c").diverged = {"data-diverged"};
  for (const char* node : {"a", "c"}) c.send(node);
  const DoctorReport report = c.check();
  REQUIRE(report.problems.size() == 3);
  CHECK(report.problems[0].kind == ProblemKind::kVolumeBackup);
  CHECK(report.problems[0].message.contains("the last backup failed"));
  CHECK(report.problems[1].message.contains("too few current replicas: volume data has 2 of 3 replicas"));
  CHECK(report.problems[1].commands.at(0) ==
        "panal volume create -d panal -o keep=daily:7 -o replicas=2 data");
  CHECK((report.problems[2].node == "c" && report.problems[2].run_on == "c"));
}

TEST_CASE("doctor: the diverged data of a removed volume is reported until it is removed") {
  CheckedVolume c;
  c.deploy_and_replicate();
  c.report_of("b").diverged = {"data-diverged"};
  c.send("b");
  VolumeReport& replica = c.report_of("b");
  c.submit(control::remove_service(c.context(), "db"));
  c.submit(control::remove_volume(c.context(), "data"));
  REQUIRE(c.check().problems.size() == 1);
  CHECK(c.check().problems[0].commands.at(0) == "panal volume rm data-diverged");
  CHECK(c.check().problems[0].run_on == "b");

  replica.diverged.clear();
  c.send("b");
  CHECK(c.check().problems.empty());
}

TEST_CASE("doctor: a problem of the primary makes the volume degraded, and a hint does not") {
  CheckedVolume c;
  c.deploy_and_replicate();
  c.report_of("a").warnings = {"the directory has other backups"};
  c.send("a");
  CHECK(c.summary().state == VolumeState::kHealthy);
  CHECK((c.check().problems.empty() && c.check().hints.size() == 1));

  c.report_of("a").problems = {{"damage", "a file is damaged", "panal volume verify data", c.now}};
  c.report_of("a").warnings.emplace_back("a file is damaged");
  c.send("a");
  c.pass(1h);  // The replica lags, too.
  CHECK(c.summary().state == VolumeState::kDegraded);
  CHECK(c.summary().message == "a file is damaged");
  const DoctorReport report = c.check();
  REQUIRE(report.problems.size() == 2);
  CHECK(report.problems[0].commands.at(0) == "panal volume verify data");
  CHECK((report.problems[0].since == c.now - 1h));
}

TEST_CASE("doctor: the fix for a pinned volume keeps the volumes that the node accepts") {
  CheckedVolume c;
  c.spec.task.placement.constraints = {"node.hostname==a"};
  c.edit_node("c", [](Node& node) { node.spec.labels["panal.volume-replicas"] = "photos"; });
  c.submit(c.create_command());
  c.report_operation(OperationState::kDone);
  CHECK(c.check().problems.at(0).commands.at(0) ==
        "panal node update --label-add panal.volume-replicas=photos,data c");
}

TEST_CASE("doctor: a volume cannot fail over without the other volumes of its service") {
  CheckedVolume c;
  c.deploy_group({}, {{"replicas", "0"}});
  c.report_of("b");
  c.send("b");
  CHECK(c.summary().message == "b has no replica of volume wal, which must fail over with it");
  CHECK(c.check().problems.at(0).commands.at(0) == "panal volume create -d panal -o replicas=1 wal");
  CHECK(c.check().hints.at(0).message.contains("replicas=1 and volume wal has replicas=0"));
}

TEST_CASE("doctor: the fix for a volume that waits for an unlisted copy adopts it") {
  CheckedVolume c;
  c.reports["b"].unlisted = {{"lost", "data"}};
  c.send("b");
  c.submit(c.create_command());
  REQUIRE(c.check().problems.size() == 1);
  CHECK(c.check().problems[0].commands.at(0) == "panal volume adopt --node b data");
}

TEST_CASE("doctor: left data is reported until it is dismissed") {
  CheckedVolume c;
  c.deploy_with_local_volume();
  c.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(c);
  c.set_availability("a", Availability::kActive);
  SUBCASE("by the first task") {}
  SUBCASE("after an update") {
    ++c.spec.task.force_update;
    c.update(c.service().meta.id, c.spec);
    c.settle();
  }
  REQUIRE(c.check().problems.size() == 1);
  CHECK(c.check().problems[0].message.contains("data left on a: volume data"));
  CHECK(c.check().problems[0].commands.at(0).starts_with(
      "panal service update --label-add panal.volume-affinity=preferred --constraint-add "));
  CHECK(c.check().problems[0].commands.at(1).starts_with("panal service update --constraint-rm "));
  CHECK(c.check().problems[0].commands.at(2) == "panal volume dismiss data a");
  CHECK(c.check().problems[0].remedy == Remedy::kManual);
  CHECK(!control::dismiss_left_data(c.context(), "data", "c"));
  c.submit(control::dismiss_left_data(c.context(), "data", "a"));
  c.settle();
  CHECK(c.check().problems.empty());
}

TEST_CASE("doctor: every service that has left a copy returns to it") {
  CheckedVolume c;
  c.deploy_with_local_volume();
  const std::string db = c.service().meta.id;
  ServiceSpec side = c.spec;
  side.name = "side";
  c.add_service(side);
  c.settle();
  c.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(c);
  c.set_availability("a", Availability::kActive);
  CHECK(c.check().problems.at(0).commands.size() == 5);
  c.spec.task.placement.constraints = {"node.hostname==a"};
  c.update(db, c.spec);
  test::settle_leaving_data(c);
  bool is_reported = false;
  const DoctorReport report = c.check();
  for (const Problem& problem : report.problems)
    if (problem.object == "volume/data/a") is_reported = problem.message.starts_with("Service side ");
  CHECK(is_reported);
}

TEST_CASE("doctor: a service that has never run on a shared volume gets the commands to move there") {
  CheckedVolume c;
  c.spec.labels["com.docker.stack.namespace"] = "shop";
  c.deploy_with_local_volume();
  ServiceSpec side = c.spec;
  side.name = "side";
  side.task.placement.constraints = {"node.hostname==b"};
  const std::string id = c.add_service(side);
  c.settle();
  ++side.task.force_update;
  c.update(id, side);
  c.settle();
  REQUIRE(c.check().problems.size() == 1);
  const Problem problem = c.check().problems[0];
  CHECK(problem.commands.at(0).contains("node.hostname==a"));
  CHECK(problem.commands.back() == "panal volume dismiss data a");
  CHECK(!problem.fix.contains("remove the volume"));
}

TEST_CASE("doctor: after a return to the data, the first advice is to dismiss the interim copy") {
  CheckedVolume c;
  c.deploy_with_local_volume();
  c.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(c);
  c.set_availability("a", Availability::kActive);
  c.spec.task.placement.constraints = {"node.hostname==a"};
  c.update(c.service().meta.id, c.spec);
  test::settle_leaving_data(c);
  REQUIRE(c.check().problems.size() == 1);
  CHECK(c.check().problems[0].message.starts_with("Service db uses volume data on a, without"));
  CHECK(c.check().problems[0].commands.at(0).starts_with("panal volume dismiss data "));
  c.submit(control::dismiss_left_data(c.context(), "data", ""));
  c.settle();
  CHECK(c.check().problems.empty());
}

TEST_CASE("doctor: data that was left on a node of the same name may be in use") {
  CheckedVolume c;
  c.deploy_with_local_volume();
  c.set_availability("a", Availability::kDrain);
  test::settle_leaving_data(c);
  for (auto& [id, node] : c.store.nodes) node.description.hostname = "restored";
  const Problem problem = c.check().problems.at(0);
  CHECK(problem.fix.contains("keep the volume"));
  CHECK(!problem.fix.contains("remove"));
  CHECK(problem.commands.at(0) == "panal volume dismiss data a");
}

TEST_CASE("doctor: a volume with outdated options is reported while a task runs with it") {
  CheckedVolume c;
  c.deploy_with_local_volume();
  for (auto& [id, task] : c.store.tasks) task.status.outdated_volumes = {{"data", /*has_device=*/false}};
  REQUIRE(c.check().problems.size() == 1);
  CHECK(c.check().problems[0].kind.name() == "volume-options");
  CHECK(c.check().problems[0].commands.at(0) == "panal volume inspect data");
  for (auto& [id, task] : c.store.tasks) task.status.state = TaskState::kShutdown;
  CHECK(c.check().problems.empty());
}

}  // namespace panal
