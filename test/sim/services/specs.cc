#include "sim/services/specs.h"

#include "sim/machine.h"
#include "sim/policies/policy_checker.h"
#include "sim/services/devices.h"

namespace panal::sim {

static constexpr int64_t kSecond = 1'000'000'000;

static std::string random_image(Random& random) {
  const auto roll = random.below(20);
  const char* image = roll < 12    ? "app"
                      : roll < 15  ? "slow"
                      : roll < 17  ? "flaky"
                      : roll == 17 ? "broken"
                      : roll == 18 ? "missing"
                                   : "batch";
  return std::string(image) + ":" + std::to_string(random.below(1000));
}

static TaskRestartPolicy random_restart(Random& random) {
  TaskRestartPolicy policy;
  policy.delay = static_cast<int64_t>(random.below(3)) * 2'500'000'000;
  if (random.chance(0.15))
    policy.condition = random.chance(0.5) ? RestartCondition::kOnFailure : RestartCondition::kNone;
  if (random.chance(0.1)) policy.max_attempts = 1 + random.below(3);
  if (random.chance(0.1)) policy.window = random.between(1, 20) * kSecond;
  return policy;
}

static UpdateConfig random_rollout(Random& random) {
  UpdateConfig config;
  config.parallelism = random.below(4);
  config.delay = static_cast<int64_t>(random.below(3)) * kSecond;
  config.monitor = random.between(0, 5) * kSecond;
  config.order = random.chance(0.5) ? UpdateOrder::kStartFirst : UpdateOrder::kStopFirst;
  if (random.chance(0.4)) config.max_failure_ratio = static_cast<double>(random.between(1, 10)) / 10;
  static constexpr FailureAction kActions[] = {FailureAction::kPause, FailureAction::kContinue,
                                               FailureAction::kRollback};
  config.failure_action = kActions[random.below(3)];
  return config;
}

static void make_job(Random& random, ServiceSpec& spec) {
  spec.mode = random.chance(0.7) ? ServiceMode::kReplicatedJob : ServiceMode::kGlobalJob;
  spec.max_concurrent = static_cast<uint64_t>(random.between(1, 3));
  spec.total_completions = random.below(5);
  spec.task.container.image = random.chance(0.8) ? "batch:1" : "flaky:1";
  spec.update.reset();
  spec.rollback.reset();
}

Mount random_data_mount(Random& random) {
  const bool is_bind = random.chance(0.4);
  Mount data;
  data.type = is_bind ? "bind" : "volume";
  data.source = is_bind ? "/srv/data" : "data";
  data.target = "/data";
  return data;
}

ServiceSpec random_spec(Random& random, const Store& store, std::optional<ServiceMode> mode) {
  ServiceSpec spec;
  spec.task.container.image = random_image(random);
  spec.replicas = random.below(6);
  if (random.chance(0.2)) {
    spec.mode = ServiceMode::kGlobal;
    spec.replicas = 1;
  }
  spec.task.restart = random_restart(random);
  if (random.chance(0.2))
    spec.task.placement.constraints = {random.chance(0.5) ? "node.role==worker" : "node.role!=worker"};
  if (random.chance(0.7)) spec.update = random_rollout(random);
  if (random.chance(0.4)) {
    spec.rollback = random_rollout(random);
    // Docker does not allow a rollback to roll back.
    if (spec.rollback->failure_action == FailureAction::kRollback)
      spec.rollback->failure_action = FailureAction::kPause;
  }
  if (random.chance(0.1) || (mode && is_job(*mode))) make_job(random, spec);
  spec.mode = mode.value_or(spec.mode);
  add_random_policies(spec, random);
  add_random_devices(spec, random);
  if (!is_job(spec.mode) && spec.labels.empty() && random.chance(0.08))
    spec.task.placement.constraints = {"node.labels.zone==nowhere"};
  add_random_secrets(spec, random, store);
  // Only a single replica stays with its data.
  if (random.chance(spec.replicas == 1 ? 0.7 : 0.25))
    spec.task.container.mounts = {random_data_mount(random)};
  if (random.chance(0.3)) spec.ports = {{"", "tcp", PublishMode::kIngress, 80, 0}};
  for (const auto& [id, network] : store.networks)
    if (!network.network.ingress && random.chance(0.5)) spec.task.networks.push_back({id, {}});
  return spec;
}

bool runs_indefinitely(const ServiceSpec& spec) {
  const std::string& image = spec.task.container.image;
  return !is_job(spec.mode) && (image.starts_with("app") || image.starts_with("slow")) && can_start(image) &&
         spec.task.restart.condition == RestartCondition::kAny && spec.task.restart.max_attempts == 0;
}

}  // namespace panal::sim
