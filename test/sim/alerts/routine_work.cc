#include "sim/alerts/routine_work.h"

#include <algorithm>

namespace panal::sim {

static constexpr const char* kRoutineService = "web";
// The time in which a change of a node's facts reaches the leader.
static constexpr Duration kFactsTransitTime = 3s;

std::vector<std::string> RoutineWork::run() {
  struct Step {
    const char* name;
    void (RoutineWork::*run)();
    double share;  // Of the seeds. The steps that take long are rare.
  };
  std::vector<Step> steps;
  const Step choices[] = {{"create", &RoutineWork::create_service, 0.25},
                          {"update", &RoutineWork::update_service, 0.25},
                          {"scale", &RoutineWork::scale_service, 0.25},
                          {"job", &RoutineWork::run_job, 0.2},
                          {"drain", &RoutineWork::drain_node, 0.2},
                          {"daemon-restart", &RoutineWork::restart_daemon, 0.25},
                          {"leader-change", &RoutineWork::change_leader, 0.25},
                          {"roaming-sleep", &RoutineWork::let_roaming_node_sleep, 0.12},
                          {"late-server", &RoutineWork::start_late_server, 0.03},
                          {"unused-ports", &RoutineWork::publish_unused_ports, 0.12},
                          {"container-stop", &RoutineWork::stop_container, 0.25}};
  for (const Step& step : choices)
    if (random_.chance(step.share))
      steps.insert(steps.begin() + random_.between(0, static_cast<int>(steps.size())), step);

  ServiceSpec web = simple_service(kRoutineService, "app:1");
  web.replicas = static_cast<uint64_t>(random_.between(1, 3));
  web.ports = {mesh_port_to(kServerPort)};
  user_.create_service(web);
  user_.wait_for_convergence();

  std::vector<std::string> names;
  for (const Step& step : steps) {
    if (!world_.violation().empty()) break;
    world_.note(std::string("---- routine: ") + step.name);
    names.emplace_back(step.name);
    (this->*step.run)();
    user_.wait_for_convergence();
  }
  // A problem that exists by then either ends or becomes an alert.
  if (watch_until_ > world_.timeline.now) world_.run_for(watch_until_ - world_.timeline.now);
  user_.wait_for_silence();
  return names;
}

void RoutineWork::watch_for(Duration duration) {
  watch_until_ = std::max(watch_until_, world_.timeline.now + duration + kFactsTransitTime);
}

SimNode& RoutineWork::pick_stationary_node() {
  std::vector<SimNode*> nodes;
  for (const auto& node : world_.nodes)
    if (node->is_member() && node.get() != &roaming_) nodes.push_back(node.get());
  return *random_.pick(nodes);
}

// ---- Services

void RoutineWork::create_service() {
  ServiceSpec spec = simple_service("new", "slow:1");
  if (random_.chance(0.5))
    spec.mode = ServiceMode::kGlobal;
  else
    spec.replicas = static_cast<uint64_t>(random_.between(1, 3));
  user_.create_service(spec);
}

void RoutineWork::update_service() {
  UpdateConfig config;
  config.order = random_.chance(0.5) ? UpdateOrder::kStartFirst : UpdateOrder::kStopFirst;
  const std::string image = random_.chance(0.5) ? "app:2" : "slow:2";
  user_.update_service(kRoutineService, [&](ServiceSpec& spec) {
    spec.update = config;
    spec.task.container.image = image;
  });
}

void RoutineWork::scale_service() {
  const uint64_t step = 1 + random_.below(4);
  user_.update_service(kRoutineService,
                       [&](ServiceSpec& spec) { spec.replicas = (spec.replicas + step) % 5; });
}

void RoutineWork::run_job() {
  ServiceSpec spec = simple_service("job", "batch:1");
  spec.mode = random_.chance(0.5) ? ServiceMode::kReplicatedJob : ServiceMode::kGlobalJob;
  user_.create_service(spec);
}

void RoutineWork::start_late_server() {
  ServiceSpec spec = simple_service("late", random_.chance(0.5) ? kLateServerImage : kDebuggedServerImage);
  spec.ports = {mesh_port_to(kServerPort)};
  user_.create_service(spec);
  user_.wait_for_convergence();
  watch_for(kLateServerDelay);
}

void RoutineWork::publish_unused_ports() {
  ServiceSpec spec = simple_service("unused-ports", "app:1");
  spec.ports = {mesh_port_to(kServerPort), mesh_port_to(443)};
  user_.create_service(spec);
  user_.wait_for_convergence();
  watch_for(random_.chance(0.1) ? kLongUptime : kSettledUptime);
}

// ---- Nodes and containers

void RoutineWork::drain_node() {
  const SimNode& node = pick_stationary_node();
  user_.update_node(node, [](NodeSpec& spec) { spec.availability = Availability::kDrain; });
  const auto is_drained = [&]() -> std::string {
    for (const auto& [id, container] : node.machine->containers)
      if (container.running) return "a drained node still runs " + id;
    return "";
  };
  user_.wait_for(is_drained, 1min);
  user_.update_node(node, [](NodeSpec& spec) { spec.availability = Availability::kActive; });
}

void RoutineWork::restart_daemon() {
  SimNode& node = pick_stationary_node();
  user_.restart_daemon(node, random_.between(Duration(0s), Duration(3s)));
}

// The leader stays away for longer than an election takes.
void RoutineWork::change_leader() {
  if (SimNode* leader = world_.leader()) user_.restart_daemon(*leader, 4s);
}

void RoutineWork::let_roaming_node_sleep() {
  ServiceSpec spec = simple_service("on-roaming-node", "app:1");
  spec.task.placement.constraints = {"node.id==" + roaming_.node_id()};
  user_.create_service(spec);
  user_.wait_for_convergence();
  world_.crash(roaming_.index, SimWorld::Crash::kMachine);
  user_.wait_until_down(roaming_);
  world_.run_for(kJudgedAlertDelay * 3 / 2);
  world_.restart(roaming_.index);
}

void RoutineWork::stop_container() {
  Machine& machine = *pick_stationary_node().machine;
  machine.set_standalone("stopped", ContainerStatus::kRunning);
  world_.run_for(1s);
  machine.set_standalone("stopped", ContainerStatus::kStopped);
  watch_for(0s);
}

}  // namespace panal::sim
