// A fake cluster with the stack "shop".
#pragma once
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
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
      if (is_node_connected) report_listeners();
      if (Command command = runner.next_command(context(), {facts, served}); !command.empty())
        apply(std::move(command));
    }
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
  DeploymentRunner runner{
      [this](const Command& command) { return command.author.user.empty() ? Result<>{} : permission; }};
};

}  // namespace panal::test
