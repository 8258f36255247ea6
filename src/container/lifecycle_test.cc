#include "container/lifecycle.h"

#include <doctest/doctest.h>

#include "model/container_record_json.h"

namespace panal {

static Container ended(const std::string& policy, Wish wish, int exit_code = 1) {
  Container c;
  c.state.phase = Phase::kExited;
  c.state.started_at = WallTime(Duration(1));
  c.state.exit_code = exit_code;
  c.host.restart_policy.name = policy;
  c.wish = wish;
  return c;
}

TEST_CASE("life: who lives again after an end") {
  for (const Wish wish : {Wish::kNone, Wish::kUp, Wish::kDown, Wish::kAgain, Wish::kGone}) {
    CAPTURE(name_of(wish));
    CHECK(!follows(ended("no", wish), Moment::kEnd));
    for (const char* policy : {"always", "unless-stopped", "on-failure"})
      CHECK(follows(ended(policy, wish), Moment::kEnd) == (wish == Wish::kUp));
  }
  CHECK(!follows(ended("on-failure", Wish::kUp, 0), Moment::kEnd));
  CHECK(follows(ended("always", Wish::kUp, 0), Moment::kEnd));
}

TEST_CASE("life: who is started with the daemon") {
  CHECK(follows(ended("always", Wish::kDown), Moment::kDaemonStart));
  CHECK(!follows(ended("unless-stopped", Wish::kDown), Moment::kDaemonStart));
  CHECK(!follows(ended("on-failure", Wish::kDown), Moment::kDaemonStart));
  CHECK(follows(ended("unless-stopped", Wish::kUp), Moment::kDaemonStart));
  CHECK(!follows(ended("no", Wish::kUp), Moment::kDaemonStart));
  for (const char* policy : {"no", "always", "unless-stopped", "on-failure"}) {
    CHECK_MESSAGE(follows(ended(policy, Wish::kAgain), Moment::kDaemonStart), "a restart that was cut off");
    CHECK(!follows(ended(policy, Wish::kGone), Moment::kDaemonStart));
  }
  Container never = ended("always", Wish::kNone);
  never.state.started_at = {};
  CHECK(!follows(never, Moment::kDaemonStart));
}

TEST_CASE("life: on-failure counts, and what the machine cut short is a failure") {
  Container c = ended("on-failure", Wish::kUp);
  c.host.restart_policy.maximum_retry_count = 2;
  c.restart_count = 1;
  CHECK(follows(c, Moment::kEnd));
  c.restart_count = 2;
  CHECK(!follows(c, Moment::kEnd));
  Container cut = ended("on-failure", Wish::kUp, 0);
  cut.state.cut_short = true;
  CHECK(follows(cut, Moment::kDaemonStart));
}

TEST_CASE("life: repairs are counted, and a start is none") {
  Container c = ended("always", Wish::kUp);
  come_to_rest(c, Moment::kEnd);
  CHECK(c.state.phase == Phase::kRestarting);
  CHECK(c.restart_count == 1);
  c.state.cut_short = true;
  come_to_rest(c, Moment::kDaemonStart);
  CHECK(c.restart_count == 1);
  c = ended("no", Wish::kAgain);
  come_to_rest(c, Moment::kEnd);
  CHECK(c.state.phase == Phase::kExited);
  CHECK(c.wish == Wish::kAgain);
  come_to_rest(c, Moment::kDaemonStart);
  CHECK(c.state.phase == Phase::kRestarting);
  CHECK(c.wish == Wish::kUp);
  CHECK(c.restart_count == 0);
}

TEST_CASE("life: a task lives once") {
  Container task = ended("always", Wish::kUp);
  task.managed_by_swarm = true;
  for (const Wish wish : {Wish::kUp, Wish::kAgain, Wish::kDown}) {
    task.wish = wish;
    CHECK(!follows(task, Moment::kEnd));
    CHECK(!follows(task, Moment::kDaemonStart));
  }
}

TEST_CASE("life: whom a container needs") {
  Container c;
  c.host.network_mode = "container:vpn";
  c.host.pid_mode = "container:vpn";
  c.host.ipc_mode = "container:shm";
  CHECK(needs(c) == std::vector<std::string>{"vpn", "shm"});
  c = {};
  c.host.links = {"/db:/web/database"};
  c.host.network_mode = "bridge";
  CHECK(needs(c) == std::vector<std::string>{"db"});
  CHECK(shares_with(c).empty());
  c.host.network_mode = "mine";
  CHECK(needs(c).empty());
}

static Container checked(Duration start_period, Duration start_interval, Duration interval) {
  Container c;
  c.state.started_at = WallTime(1000s);
  c.state.health = "starting";
  HealthConfig check;
  check.test = {"CMD", "true"};
  check.start_period = start_period.count();
  check.start_interval = start_interval.count();
  check.interval = interval.count();
  c.config.healthcheck = check;
  return c;
}

TEST_CASE("life: the start's pace of health checks ends with the start period") {
  const WallTime begin(1000s);
  Container c = checked(10s, 2s, 60s);
  CHECK(until_health_check(c, begin) == 2s);
  CHECK(until_health_check(c, begin + 10s) == 60s);
  c = checked(3s, 60s, 1s);
  CHECK(until_health_check(c, begin) == 3s);
  c.state.health = "healthy";
  CHECK(until_health_check(c, begin) == 1s);
}

TEST_CASE("life: health") {
  Container c = checked(10s, 1s, 1s);
  HealthResult bad;
  bad.start = WallTime(1005s);
  bad.exit_code = 1;
  for (int i = 0; i < 4; ++i) take_health(c, bad);
  CHECK(c.state.health == "starting");
  CHECK(c.state.health_failures == 0);
  bad.start = WallTime(1011s);
  for (int i = 0; i < 3; ++i) take_health(c, bad);
  CHECK(c.state.health == "unhealthy");
  CHECK(c.state.health_log.size() == 5);
  HealthResult good;
  take_health(c, good);
  CHECK(c.state.health == "healthy");
}

TEST_CASE("container: rows of releases without wishes, and what these read of ours") {
  const auto read = [](const std::string& json) { return from_text<Container>(json).value(); };
  const std::string began = R"("StartedAt":1000)";
  CHECK(read(R"({"StoppedByUser":false,"State":{"Phase":"created"}})").wish == Wish::kNone);
  CHECK(read(R"({"StoppedByUser":true,"State":{"Phase":"exited",)" + began + "}}").wish == Wish::kDown);
  CHECK(read(R"({"StoppedByUser":false,"State":{"Phase":"exited",)" + began + "}}").wish == Wish::kUp);
  // Restarted by hand: the stop was still on record.
  CHECK(read(R"({"StoppedByUser":true,"State":{"Phase":"running",)" + began + "}}").wish == Wish::kUp);
  CHECK(read(R"({"StoppedByUser":false,"State":{"Phase":"removing"}})").wish == Wish::kGone);
  for (const Wish wish : {Wish::kNone, Wish::kUp, Wish::kDown, Wish::kAgain, Wish::kGone}) {
    Container c;
    c.wish = wish;
    const std::string row = to_text(c);
    CHECK(read(row).wish == wish);
    CHECK(row.contains(R"("StoppedByUser":true)") == (wish == Wish::kDown));
  }
}

}  // namespace panal
