#include "swarm/policy/job_schedule.h"

#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

// Ten minutes past each hour; the clock shows eight.
struct Nightly : Cluster {
  std::string id;
  explicit Nightly(const std::string& options = "") {
    node("a");
    ServiceSpec s = spec("backup", 1);
    s.mode = ServiceMode::kReplicatedJob;
    s.labels[kSchedule] = "10 * * * * " + options;
    id = service(s);
  }
  size_t runs() const { return tasks(id).empty() ? 0 : store.services.at(id).spec_version; }
  void finish_at_once() {
    ends = [](const ClusterTask&) { return true; };
  }
};

}  // namespace

TEST_CASE("a job with a timetable runs at its minute, and only then") {
  Nightly c;
  c.finish_at_once();
  c.pass(9min);
  CHECK(c.runs() == 0);
  CHECK(c.store.services.at(c.id).last_run == WallTime{});
  c.pass(2min);
  CHECK(c.runs() == 1);
  CHECK(rfc3339(c.store.services.at(c.id).last_run).starts_with("2027-01-15T08:10:00"));
  c.pass(58min);
  CHECK(c.runs() == 1);
  c.pass(2min);
  CHECK(c.runs() == 2);
}

TEST_CASE(
    "a job's moment has one run, also by a leader whose clock is behind, and after an hour without one") {
  Nightly c;
  c.finish_at_once();
  c.pass(11min);
  REQUIRE(c.runs() == 1);
  c.now -= 2min;
  c.pass(4min);
  CHECK(c.runs() == 1);
  c.now += 3h;
  c.pass(1min);
  CHECK(c.runs() == 2);
}

TEST_CASE("a clock that was far ahead stops no timetable") {
  Nightly c;
  c.finish_at_once();
  c.now += 30 * 24h;
  c.pass(1min);
  REQUIRE(c.runs() == 1);
  c.now -= 30 * 24h;
  c.pass(1h);
  CHECK(c.runs() == 2);
}

TEST_CASE("a job with a timetable runs at once when it is forced, and not with other changes") {
  Nightly c;
  c.finish_at_once();
  ServiceSpec s = c.store.services.at(c.id).spec;
  s.task.container.image = "image:2";
  c.update(c.id, s);
  c.pass(1min);
  CHECK(c.runs() == 0);
  ++s.task.force_update;
  c.update(c.id, s);
  c.pass(1min);
  CHECK(c.runs() == 1);
  s.labels[kSchedule] = "30 * * * *";
  c.update(c.id, s);
  c.pass(10min);
  CHECK(c.runs() == 1);
  c.pass(20min);
  CHECK(c.runs() == 2);
}

TEST_CASE("a job's moment comes while the last run goes on") {
  Nightly skip, wait("running=wait"), replace("running=replace");
  for (Nightly* c : {&skip, &wait, &replace}) {
    c->pass(11min);
    REQUIRE(c->runs() == 1);
    REQUIRE(c->running(c->id).size() == 1);
    c->pass(1h);
  }
  CHECK(skip.runs() == 1);
  CHECK(wait.runs() == 1);
  CHECK(replace.runs() == 2);
  CHECK(replace.running(replace.id).size() == 1);
  for (Nightly* c : {&skip, &wait}) {
    c->finish_at_once();
    c->pass(1min);
  }
  CHECK(skip.runs() == 1);
  CHECK(wait.runs() == 2);
}

}  // namespace panal
