#include "swarm/policy/job_schedule.h"

#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

// Ten minutes past each hour; the clock shows eight.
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

TEST_CASE("a job with a timetable runs at its minute, and only then") {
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

TEST_CASE(
    "a job's moment has one run, also by a leader whose clock is behind, and after an hour without one") {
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

TEST_CASE("a clock that was far ahead stops no timetable") {
  ScheduledJobCluster c;
  c.complete_immediately();
  c.now += 30 * 24h;
  c.advance(1min);
  REQUIRE(c.runs() == 1);
  c.now -= 30 * 24h;
  c.advance(1h);
  CHECK(c.runs() == 2);
}

TEST_CASE("a job with a timetable runs at once when it is forced, and not with other changes") {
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

TEST_CASE("a job's moment comes while the last run goes on") {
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
