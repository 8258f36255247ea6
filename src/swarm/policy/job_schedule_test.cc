
#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

// A cluster with a job that runs at ten past each hour. The test clock starts at 08:00.
struct ScheduledJobCluster : Cluster {
  std::string id;
  explicit ScheduledJobCluster(const std::string& options = "") {
    add_node("a");
    ServiceSpec s = make_spec("backup", 1);
    s.mode = ServiceMode::kReplicatedJob;
    s.labels[kScheduleLabel] = "10 * * * * " + options;
    id = add_service(s);
  }
  size_t runs() const { return tasks(id).empty() ? 0 : store.services.at(id).spec_version; }
  void complete_immediately() {
    should_complete = [](const ClusterTask&) { return true; };
  }
};

}  // namespace

TEST_CASE("a scheduled job runs only at its scheduled times") {
  ScheduledJobCluster c;
  c.complete_immediately();
  c.advance(9min);
  CHECK(c.runs() == 0);
  CHECK(c.store.services.at(c.id).last_run == WallTime{});
  c.advance(2min);
  CHECK(c.runs() == 1);
  CHECK(rfc3339(c.store.services.at(c.id).last_run).starts_with("2027-01-15T08:10:00"));
  c.advance(58min);
  CHECK(c.runs() == 1);
  c.advance(2min);
  CHECK(c.runs() == 2);
}

TEST_CASE("a rehearsal runs no scheduled job") {
  ScheduledJobCluster c;
  c.store.cluster.restore_holds[kRehearsalHold];
  c.advance(11min);
  CHECK(c.runs() == 0);
}

TEST_CASE("a scheduled time has one run, even after a clock step or hours without a leader") {
  ScheduledJobCluster c;
  c.complete_immediately();
  c.advance(11min);
  REQUIRE(c.runs() == 1);
  c.now -= 2min;
  c.advance(4min);
  CHECK(c.runs() == 1);
  c.now += 3h;
  c.advance(1min);
  CHECK(c.runs() == 2);
}

TEST_CASE("a schedule continues after the clock was far ahead") {
  ScheduledJobCluster c;
  c.complete_immediately();
  c.now += 30 * 24h;
  c.advance(1min);
  REQUIRE(c.runs() == 1);
  c.now -= 30 * 24h;
  c.advance(1h);
  CHECK(c.runs() == 2);
}

TEST_CASE("a scheduled job runs immediately when it is forced, but not on other updates") {
  ScheduledJobCluster c;
  c.complete_immediately();
  ServiceSpec s = c.store.services.at(c.id).spec;
  s.task.container.image = "image:2";
  c.update(c.id, s);
  c.advance(1min);
  CHECK(c.runs() == 0);
  ++s.task.force_update;
  c.update(c.id, s);
  c.advance(1min);
  CHECK(c.runs() == 1);
  s.labels[kScheduleLabel] = "30 * * * *";
  c.update(c.id, s);
  c.advance(10min);
  CHECK(c.runs() == 1);
  c.advance(20min);
  CHECK(c.runs() == 2);
}

TEST_CASE("the concurrency policy applies when a job is due during its previous run") {
  ScheduledJobCluster skip, wait("running=wait"), replace("running=replace");
  for (ScheduledJobCluster* c : {&skip, &wait, &replace}) {
    c->advance(11min);
    REQUIRE(c->runs() == 1);
    REQUIRE(c->running(c->id).size() == 1);
    c->advance(1h);
  }
  CHECK(skip.runs() == 1);
  CHECK(wait.runs() == 1);
  CHECK(replace.runs() == 2);
  CHECK(replace.running(replace.id).size() == 1);
  for (ScheduledJobCluster* c : {&skip, &wait}) {
    c->complete_immediately();
    c->advance(1min);
  }
  CHECK(skip.runs() == 1);
  CHECK(wait.runs() == 2);
}

}  // namespace panal
