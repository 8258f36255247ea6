#include "sim/alerts/lasting_faults.h"

#include <fmt/format.h>

#include <algorithm>

#include "swarm/control/networks.h"

namespace panal::sim {

// It covers a node's timeout, a restart of the leader, a port's grace period, the delay and a retry. It is
// less than the time for which a problem that ends by itself is held back.
static constexpr Duration kAlertDeadline = 4min;
static constexpr const char* kPinnedService = "pinned";

std::vector<std::string> LastingFaults::run() {
  world_.receiver.on_firing = [this](const AlertMessage& message) {
    if (!message.problems.empty() && message.problems.front().object == "node/" + roaming_.node_id())
      world_.violate("alerts: the absence of the roaming node is sent: " + message.title);
  };
  inject();
  if (random_.chance(0.4)) restart_leader();
  // A wrong port looks like a slow start until the uptime is long.
  for (const bool includes_ports : {false, true}) {
    const auto are_all_alerted = [this, includes_ports]() -> std::string {
      for (const Fault& fault : faults_)
        if ((includes_ports || fault.symptom.kind != ProblemKind::kServicePortClosed) && !is_alerted(fault))
          return "the fault " + fault.name + " is in no open alert";
      return "";
    };
    user_.wait_for(are_all_alerted, kAlertDeadline + (includes_ports ? kLongUptime : Duration{}));
  }

  if (world_.violation().empty()) {
    world_.note("---- the lasting faults are repaired");
    world_.restart(roaming_.index);
    for (const Fault& fault : faults_) fault.repair();
  }
  user_.wait_for_convergence();
  user_.wait_for_silence();
  if (world_.receiver.is_any_firing()) world_.violate("alerts: the end of an incident was not delivered");
  world_.receiver.on_firing = nullptr;
  return names_;
}

void LastingFaults::inject() {
  using Injection = void (LastingFaults::*)();
  std::vector<Injection> choices = {
      &LastingFaults::take_node_down,          &LastingFaults::start_crash_loop,
      &LastingFaults::require_missing_label,   &LastingFaults::publish_wrong_port,
      &LastingFaults::exhaust_subnet,          &LastingFaults::crash_container,
      &LastingFaults::make_container_unhealthy};
  std::vector<Injection> chosen;
  for (int count = random_.between(1, 3); count > 0; --count) {
    const Injection injection = random_.pick(choices);
    chosen.push_back(injection);
    std::erase(choices, injection);
  }

  if (std::find(chosen.begin(), chosen.end(), &LastingFaults::take_node_down) != chosen.end()) {
    std::vector<SimNode*> nodes;
    for (const auto& node : world_.nodes)
      if (node->is_member() && node.get() != &roaming_ && node.get() != world_.leader())
        nodes.push_back(node.get());
    victim_ = random_.pick(nodes);
    if (random_.chance(0.5)) pin_service();
  }
  if (random_.chance(0.4)) {
    record("with-roaming-sleep");
    world_.crash(roaming_.index, SimWorld::Crash::kMachine);
    // The other problems then appear together with the node's.
    if (random_.chance(0.5)) user_.wait_until_down(roaming_);
  }
  const bool is_simultaneous = random_.chance(0.7);
  for (const Injection injection : chosen) {
    if (!is_simultaneous) world_.run_for(random_.between(Duration(0s), Duration(10s)));
    if (world_.violation().empty()) (this->*injection)();
  }
}

// The new leader sees all problems for the first time, and at once.
void LastingFaults::restart_leader() {
  if (random_.chance(0.5)) world_.run_for(random_.between(Duration(0s), kJudgedAlertDelay * 3 / 2));
  SimNode* leader = world_.leader();
  if (!leader || !world_.violation().empty()) return;
  record("with-leader-restart");
  const Duration downtime = random_.between(Duration(100ms), Duration(3s));
  if (random_.chance(0.3)) return user_.restart_daemon(*leader, downtime);
  world_.crash(leader->index, random_.chance(0.5) ? SimWorld::Crash::kMachine : SimWorld::Crash::kProcess);
  world_.run_for(downtime);
  world_.restart(leader->index);
}

bool LastingFaults::is_alerted(const Fault& fault) const {
  const AlertReceiver& receiver = world_.receiver;
  return receiver.is_firing(fault.symptom.kind, fault.symptom.object) ||
         (fault.cause && receiver.is_firing(fault.cause->kind, fault.cause->object));
}

void LastingFaults::record(std::string name) {
  world_.note("---- lasting fault: " + name);
  names_.push_back(std::move(name));
}

std::string LastingFaults::describe() const {
  std::string out;
  for (const Fault& fault : faults_)
    out += fmt::format("  {} expects {} {}{}: {}\n", fault.name, OpenProblemKind(fault.symptom.kind).name(),
                       fault.symptom.object, fault.cause ? ", or its cause " + fault.cause->object : "",
                       is_alerted(fault) ? "in an open alert" : "in no open alert");
  return out;
}

// ---- Nodes

// The service works until its node goes down.
void LastingFaults::pin_service() {
  record("pinned-service");
  ServiceSpec spec = simple_service(kPinnedService, "app:1");
  spec.task.placement.constraints = {"node.id==" + victim_->node_id()};
  user_.create_service(spec);
  user_.wait_for_convergence();
  faults_.push_back({.name = names_.back(),
                     .symptom = {ProblemKind::kServiceTasks, "service/" + spec.name},
                     .repair = [] {},
                     .cause = Symptom{ProblemKind::kNodeDown, "node/" + victim_->node_id()}});
}

void LastingFaults::take_node_down() {
  record("node-down");
  world_.crash(victim_->index, random_.chance(0.7) ? SimWorld::Crash::kMachine : SimWorld::Crash::kProcess);
  faults_.push_back({.name = names_.back(),
                     .symptom = {ProblemKind::kNodeDown, "node/" + victim_->node_id()},
                     .repair = [this] { world_.restart(victim_->index); }});
}

// ---- Services

// The repair either removes the service or applies `fix`.
void LastingFaults::add_service_fault(std::string name, const ServiceSpec& spec, ProblemKind kind,
                                      std::function<void(ServiceSpec&)> fix) {
  record(std::move(name));
  user_.create_service(spec);
  const auto repair = [this, service = spec.name, fix = std::move(fix)] {
    if (random_.chance(0.5))
      user_.remove_service(service);
    else
      user_.update_service(service, fix);
  };
  faults_.push_back({.name = names_.back(), .symptom = {kind, "service/" + spec.name}, .repair = repair});
}

void LastingFaults::start_crash_loop() {
  ServiceSpec spec = simple_service("crashing", random_.chance(0.7) ? "crashing:1" : "broken:1");
  spec.replicas = static_cast<uint64_t>(random_.between(1, 2));
  add_service_fault("crash-loop", spec, ProblemKind::kServiceTasks,
                    [](ServiceSpec& fixed) { fixed.task.container.image = "app:1"; });
}

void LastingFaults::require_missing_label() {
  ServiceSpec spec = simple_service("constrained", "app:1");
  spec.task.placement.constraints = {"node.labels.zone==nowhere"};
  add_service_fault("unmet-constraint", spec, ProblemKind::kServiceTasks,
                    [](ServiceSpec& fixed) { fixed.task.placement.constraints.clear(); });
}

void LastingFaults::publish_wrong_port() {
  ServiceSpec spec = simple_service("wrong-port", "app:1");
  spec.ports = {mesh_port_to(8080)};
  add_service_fault("wrong-port", spec, ProblemKind::kServicePortClosed,
                    [](ServiceSpec& fixed) { fixed.ports = {mesh_port_to(kServerPort)}; });
}

// The network has addresses for four tasks.
void LastingFaults::exhaust_subnet() {
  Network network;
  network.name = "tiny";
  network.driver = "overlay";
  network.pools.emplace_back().subnet = "172.30.0.0/29";
  user_.submit([&](const control::Context& context) -> Result<Command> {
    TRY(ClusterNetwork created, control::new_network(context, network));
    return control::create_network(context, std::move(created));
  });
  ServiceSpec spec = simple_service("crowded", "app:1");
  spec.replicas = 7;
  spec.task.networks.emplace_back().target = network.name;
  add_service_fault("exhausted-subnet", spec, ProblemKind::kServiceTasks,
                    [](ServiceSpec& fixed) { fixed.replicas = 2; });
}

// ---- Standalone containers

// The container is on a node that stays up. The repair fixes or stops it.
void LastingFaults::add_container_fault(const std::string& name, ContainerStatus status) {
  record(name);
  std::vector<SimNode*> nodes;
  for (const auto& node : world_.nodes)
    if (node->is_member() && node.get() != &roaming_ && node.get() != victim_) nodes.push_back(node.get());
  SimNode* node = random_.pick(nodes);
  node->machine->set_standalone(name, status);
  const auto repair = [this, node, name] {
    node->machine->set_standalone(
        name, random_.chance(0.5) ? ContainerStatus::kRunning : ContainerStatus::kStopped);
  };
  faults_.push_back({.name = name,
                     .symptom = {ProblemKind::kContainer, "container/" + node->node_id() + "/" + name},
                     .repair = repair});
}

void LastingFaults::crash_container() {
  add_container_fault("crashing-container", ContainerStatus::kRestarting);
}

void LastingFaults::make_container_unhealthy() {
  add_container_fault("unhealthy-container", ContainerStatus::kUnhealthy);
}

}  // namespace panal::sim
