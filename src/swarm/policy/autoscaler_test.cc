#include "swarm/policy/autoscaler.h"

#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

/// A service that has `load` processors' work to do, which its tasks share, each with one processor at most.
struct Shop : Cluster {
  std::string id;
  double load = 0;
  Autoscaler scaler;
  std::map<std::string, TaskUsage> used;

  explicit Shop(const std::string& label, uint64_t replicas = 1) {
    node("a");
    node("b");
    ServiceSpec s = spec("shop", replicas);
    s.labels[kAutoscale] = label;
    id = service(s);
    settle();
  }
  uint64_t tasks_now() const { return running(id).size(); }
  void work(Duration time) {
    for (const WallTime end = now + time; now < end; now += 3s) {
      const auto tasks = running(id);
      const double each = std::min(1.0, load / static_cast<double>(std::max<size_t>(tasks.size(), 1)));
      const MonoTime mono(now.time_since_epoch());
      for (const auto& t : tasks) {
        used[t.meta.id].cpu_ns += static_cast<uint64_t>(each * 3e9);
        scaler.hear(t.meta.id, used[t.meta.id], mono);
      }
      if (!plan().empty()) settle_now();
      Planner planner(store);
      (void)planner.plan(now, random, situation());
      Command c = planner.further(now, random, [&](Draft& d) { scaler.scale(d, mono); }).command;
      if (!c.empty()) apply(std::move(c));
      settle_now();
    }
  }
};

}  // namespace

TEST_CASE("a service grows with its load at once, and shrinks after a calm time") {
  Shop c("2..10 cpu=50% down=2m");
  CHECK(c.tasks_now() == 2);
  CHECK(c.store.services.at(c.id).spec.replicas == 1);  // the user's own word
  c.load = 4;
  c.work(3min);
  CHECK(c.tasks_now() == 8);
  c.load = 40;
  c.work(2min);
  CHECK(c.tasks_now() == 10);
  c.load = 0.1;
  c.work(100s);
  CHECK(c.tasks_now() == 10);
  c.work(1min);
  CHECK(c.tasks_now() == 2);
}

TEST_CASE("a service grows though its tasks came up by a clock that was set back since") {
  Shop c("2..10 cpu=50%");
  c.now -= 3h;
  c.load = 4;
  c.work(3min);
  CHECK(c.tasks_now() == 8);
}

TEST_CASE("load that comes in waves, or is nearly right, moves nothing") {
  Shop c("1..10 cpu=50% down=2m", 4);
  c.load = 2.1;
  c.work(3min);
  CHECK(c.tasks_now() == 4);
  const uint64_t version = c.store.services.at(c.id).meta.version;
  for (int wave = 0; wave < 6; ++wave) {
    c.load = 0.2;
    c.work(45s);
    c.load = 2;
    c.work(45s);
  }
  CHECK(c.store.services.at(c.id).meta.version == version);
}

TEST_CASE("what a client read or a stack file says again leaves the number; another one counts") {
  Shop c("2..10 cpu=50%", 3);
  c.load = 3;
  c.work(2min);
  REQUIRE(c.tasks_now() == 6);
  const auto write = [&](uint64_t replicas) {
    ServiceSpec s = c.store.services.at(c.id).spec;
    s.replicas = replicas;
    s.labels["seen"] += "x";
    c.update(c.id, s);
    return replicas_of(c.store.services.at(c.id));
  };
  CHECK(write(6) == 6);
  CHECK(write(3) == 6);
  CHECK(c.store.services.at(c.id).spec.replicas == 3);
  CHECK(write(4) == 4);
  CHECK(write(50) == 10);
  ServiceSpec s = c.store.services.at(c.id).spec;
  s.labels.clear();
  s.replicas = 5;
  c.update(c.id, s);
  CHECK(replicas_of(c.store.services.at(c.id)) == 5);
}

TEST_CASE("requests count over connections that stay open, as soon as a node has counted them") {
  Cluster c;
  c.node("a");
  ServiceSpec s = c.spec("shop", 1);
  s.labels[kAutoscale] = "1..10 requests=50";
  const auto id = c.service(s);
  c.settle();
  CHECK(c.running(id).at(0).counted);
  const auto work = [&](std::optional<uint64_t> each) {
    TaskUsage used;
    for (int i = 0; i < 15; ++i, c.now += 3s) {
      if (each) used.requests = used.requests.value_or(0) + *each * 3;
      for (const auto& t : c.running(id))
        c.findings.autoscaler.hear(t.meta.id, used, MonoTime(c.now.time_since_epoch()));
      c.settle_now();
    }
    return c.running(id).size();
  };
  CHECK(work(std::nullopt) == 1);
  CHECK(work(200) == 4);
  s.labels[kAutoscale] = "4..10 cpu=50%";
  c.update(id, s);
  c.settle_now();
  CHECK(!c.running(id).at(0).counted);
}

}  // namespace panal
