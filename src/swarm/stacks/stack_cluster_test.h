// A fake cluster with the stack "shop".
#pragma once
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/deployment_runner.h"
#include "swarm/stacks/rollback.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal::test {

using StackImages = std::map<std::string, std::string>;  // by service

struct StackCluster : Cluster {
  explicit StackCluster(uint64_t seed = 1) : Cluster(seed) {
    add_node("node");
    add_network("ingress", "10.0.0.0/24", /*ingress=*/true);
    should_fail = [](const ClusterTask& task) { return task.spec.container.image == "bad"; };
  }

  control::Context context() { return {.store = store, .entropy = random, .now = now}; }
  const StackHistory& history() const { return store.stacks.at("shop"); }

  const StackDeployment& deployment() const { return history().deployments.back(); }

  ServiceSpec spec_of(const std::string& name, const std::string& image) {
    ServiceSpec spec = make_spec("shop_" + name, 1);
    spec.labels[kStackLabel] = "shop";
    spec.task.container.image = image;
    control::normalize_service_spec(context(), spec);
    return spec;
  }

  void write(const ServiceSpec& spec, const std::string& id, const std::string& user = "") {
    const auto current = control::find_service(store, spec.name);
    auto command = current ? control::update_service(context(), spec.name, {(*current)->meta.version, spec})
                           : control::create_service(context(), *control::new_service(context(), spec));
    REQUIRE(command);
    command->author = {user, id};
    apply(std::move(*command));
  }

  // Like `stack deploy --prune`.
  void deploy(const StackImages& wanted, const std::string& id) {
    for (const auto& [name, image] : images()) {
      if (wanted.contains(name)) continue;
      Command removal = *control::remove_service(context(), "shop_" + name);
      removal.author.deployment = id;
      apply(std::move(removal));
    }
    for (const auto& [name, image] : wanted) write(spec_of(name, image), id);
  }

  void announce(const std::string& id, DeploymentState state) {
    Command command;
    command.transition = {"shop", id, state};
    apply(std::move(command));
  }

  void watch(Duration time) {
    for (const WallTime end = now + time; now < end;) {
      advance(1s);
      for (int writes = 0;; ++writes) {
        REQUIRE(writes < 100);
        if (is_node_connected) report_listeners();
        Command command = runner->next_command(context(), {facts, served});
        if (command.empty()) break;
        apply(*decode_command(encode(command)));
        settle(0s);
      }
    }
  }

  // The new leader has nothing but the store.
  void replace_leader() {
    facts.clear();
    served.clear();
    runner.emplace(authorize, now);
  }

  void report_listeners() {
    NodeFacts report;
    for (const ClusterTask& task : running("")) {
      const auto found = listeners.find(task.spec.container.image);
      if (found == listeners.end()) continue;
      const Duration uptime = now - task.started_at;
      report.tasks[task.meta.id] = {.reachable = found->second,
                                    .loopback = {},
                                    .uptime = uptime >= kLongUptime      ? Uptime::kLong
                                              : uptime >= kSettledUptime ? Uptime::kSettled
                                                                         : Uptime::kShort};
    }
    keep_last_listeners(store, facts.of("node"), report);
    facts.record("node", std::move(report));
    served.record(store, facts, "node");
  }

  StackImages images() const {
    StackImages out;
    for (const auto& [id, service] : store.services)
      out[service.spec.name.substr(5)] = service.spec.task.container.image;
    return out;
  }

  std::map<std::string, std::vector<uint16_t>> listeners;  // by image; those of the others are unknown
  bool is_node_connected = true;
  ReportedFacts facts;
  ServedPorts served;
  Result<> permission;  // of users
  const stacks::AuthorizeCommand authorize = [this](const Command& command) {
    return command.author.user.empty() ? Result<>{} : permission;
  };
  std::optional<stacks::DeploymentRunner> runner{std::in_place, authorize, WallTime{}};
};

// The revision 1 works.
struct DeployingCluster : StackCluster {
  DeployingCluster() {
    should_complete = [this](const ClusterTask& task) {
      return task.belongs_to_job && may_jobs_end && !should_fail(task);
    };
    REQUIRE(run(steps_of(first)) == DeploymentState::kSucceeded);
  }

  DeploymentPlan steps_of(const StackImages& wanted) {
    DeploymentPlan plan;
    for (const auto& [name, image] : wanted) {
      plan.steps.push_back({{spec_of(name, image)}});
      if (name == "0job") plan.steps.back().service.spec.mode = ServiceMode::kReplicatedJob;
    }
    return plan;
  }

  void start(const DeploymentPlan& plan, DeploymentMode mode = DeploymentMode::kAtomic,
             const std::string& password = "") {
    const std::string id = random.swarm_id();
    apply(stacks::begin_deployment(context(), "shop",
                                   {id, mode, store.stacks.empty() ? "" : history().last_deployment_id()}));
    if (!password.empty()) {
      Command write = *stacks::deploy_secret(context(), "shop", Kind::kSecret,
                                             {"shop_pw", base64_encode(password), {{kStackLabel, "shop"}}});
      write.author.deployment = id;
      apply(write);
    }
    apply(*stacks::hand_over_deployment(context(), "shop", id, plan));
  }

  DeploymentState finish() {
    for (int seconds = 0; seconds < 600 && deployment().is_open(); ++seconds) watch(1s);
    watch(30s);
    return deployment().state;
  }
  DeploymentState run(const DeploymentPlan& plan, DeploymentMode mode = DeploymentMode::kAtomic,
                      const std::string& password = "") {
    start(plan, mode, password);
    return finish();
  }

  DeploymentResult run_awaited(DeploymentPlan plan) {
    plan.is_awaited = true;
    run(plan, DeploymentMode::kPlain);
    return deployment().result;
  }

  void start_rollback(std::optional<uint64_t> revision = {}) {
    const auto rollback = stacks::choose_rollback(history(), revision);
    REQUIRE(rollback);
    const std::string id = random.swarm_id();
    apply(stacks::begin_deployment(
        context(), "shop", {id, DeploymentMode::kPlain, history().last_deployment_id(), rollback->revision}));
    const auto plan = stacks::plan_rollback(context(), "shop", *rollback, stacks::Awaited::kYes);
    REQUIRE(plan);
    apply(*stacks::hand_over_deployment(context(), "shop", id, *plan));
  }
  DeploymentResult roll_back(std::optional<uint64_t> revision = {}) {
    start_rollback(revision);
    finish();
    return deployment().result;
  }

  std::string id_of(const std::string& name) const {
    return (*control::find_service(store, "shop_" + name))->meta.id;
  }
  ServiceSpec spec(const std::string& name) const {
    return (*control::find_service(store, "shop_" + name))->spec;
  }
  void scale(const std::string& name, uint64_t replicas) {
    ServiceSpec scaled = spec(name);
    scaled.replicas = replicas;
    write(scaled, "");
  }
  std::string password() const { return (*control::find_secret(store, Kind::kSecret, "shop_pw"))->data; }

  const StackImages first = {{"a", "image:1"}, {"b", "image:1"}}, failing = {{"a", "image:2"}, {"b", "bad"}};
  bool may_jobs_end = true;
};

}  // namespace panal::test
