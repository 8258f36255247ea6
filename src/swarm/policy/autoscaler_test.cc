#include "swarm/policy/autoscaler.h"

#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

// A cluster with an autoscaled service. Its tasks share `load` CPUs of work, and each uses at most one CPU.
struct LoadedCluster : Cluster {
  std::string id;
  double load = 0;
  Autoscaler scaler;
  std::map<std::string, TaskUsage> used;

  explicit LoadedCluster(const std::string& label, uint64_t replicas = 1) {
    add_node("a");
    add_node("b");
    ServiceSpec s = make_spec("shop", replicas);
    s.labels[kAutoscaleLabel] = label;
    id = add_service(s);
    settle();
  }
  uint64_t running_count() const { return running(id).size(); }
  void run_load(Duration time) {
    for (const WallTime end = now + time; now < end; now += 3s) {
      const auto tasks = running(id);
      const double per_task = std::min(1.0, load / static_cast<double>(std::max<size_t>(tasks.size(), 1)));
      const MonoTime mono(now.time_since_epoch());
      for (const auto& task : tasks) {
        used[task.meta.id].cpu_ns += static_cast<uint64_t>(per_task * 3e9);
        scaler.record_usage(task.meta.id, used[task.meta.id], mono);
      }
      if (!plan().empty()) settle_now();
      Planner planner(store);
      (void)planner.plan(now, random, agent_progress());
      Command c = planner.plan_policies(now, random, [&](Draft& d) { scaler.scale(d, mono); }).command;
      if (!c.empty()) apply(std::move(c));
      settle_now();
    }
  }
};

}  // namespace

TEST_CASE("a service scales up immediately, and scales down after the delay") {
  LoadedCluster c("2..10 cpu=50% down=2m");
  CHECK(c.running_count() == 2);
  CHECK(c.store.services.at(c.id).spec.replicas == 1);  // the user's spec is unchanged
  c.load = 4;
  c.run_load(3min);
  CHECK(c.running_count() == 8);
  c.load = 40;
  c.run_load(2min);
  CHECK(c.running_count() == 10);
  c.load = 0.1;
  c.run_load(100s);
  CHECK(c.running_count() == 10);
  c.run_load(1min);
  CHECK(c.running_count() == 2);
}

TEST_CASE("a service scales up after the clock was set back") {
  LoadedCluster c("2..10 cpu=50%");
  c.now -= 3h;
  c.load = 4;
  c.run_load(3min);
  CHECK(c.running_count() == 8);
}

TEST_CASE("periodic load and load near the target cause no scaling") {
  LoadedCluster c("1..10 cpu=50% down=2m", 4);
  c.load = 2.1;
  c.run_load(3min);
  CHECK(c.running_count() == 4);
  const uint64_t version = c.store.services.at(c.id).meta.version;
  for (int wave = 0; wave < 6; ++wave) {
    c.load = 0.2;
    c.run_load(45s);
    c.load = 2;
    c.run_load(45s);
  }
  CHECK(c.store.services.at(c.id).meta.version == version);
}

TEST_CASE("a resent replica count keeps the autoscaled one, and a new count replaces it") {
  LoadedCluster c("2..10 cpu=50%", 3);
  c.load = 3;
  c.run_load(2min);
  REQUIRE(c.running_count() == 6);
  const auto write = [&](uint64_t replicas) {
    ServiceSpec s = c.store.services.at(c.id).spec;
    s.replicas = replicas;
    s.labels["seen"] += "x";
    c.update(c.id, s);
    return desired_replicas(c.store.services.at(c.id));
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
  CHECK(desired_replicas(c.store.services.at(c.id)) == 5);
}

TEST_CASE("a service scales by requests once its nodes report them") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("shop", 1);
  s.labels[kAutoscaleLabel] = "1..10 requests=50";
  const auto id = c.add_service(s);
  c.settle();
  CHECK(c.running(id).at(0).reports_requests);
  const auto run_load = [&](std::optional<uint64_t> per_task) {
    TaskUsage used;
    for (int i = 0; i < 15; ++i, c.now += 3s) {
      if (per_task) used.requests = used.requests.value_or(0) + *per_task * 3;
      for (const auto& task : c.running(id))
        c.policy_state.autoscaler.record_usage(task.meta.id, used, MonoTime(c.now.time_since_epoch()));
      c.settle_now();
    }
    return c.running(id).size();
  };
  CHECK(run_load(std::nullopt) == 1);
  CHECK(run_load(200) == 4);
  s.labels[kAutoscaleLabel] = "4..10 cpu=50%";
  c.update(id, s);
  c.settle_now();
  CHECK(!c.running(id).at(0).reports_requests);
}

}  // namespace panal
