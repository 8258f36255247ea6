// A careful user for the judged phases: each call sends one request, or waits for one outcome. A request that
// keeps failing, or a wait that times out, is a violation. After a violation, every call returns at once.
#pragma once
#include "sim/world.h"
#include "swarm/control/context.h"

namespace panal::sim {

// The alert delay of the judged phases. It exceeds a task's drain and stop together, as the default does.
constexpr Duration kJudgedAlertDelay = 20s;

class Operator {
 public:
  // Returns what is still missing, or an empty string.
  using Condition = std::function<std::string()>;
  // Must not be a coroutine itself.
  using LeaderCall = std::function<Task<Result<>>(SimNode& leader)>;
  using Request = std::function<Result<Command>(const control::Context&)>;

  // `store` has all committed writes.
  Operator(SimWorld& world, const Store& store, Condition has_converged)
      : world(world), store(store), has_converged_(std::move(has_converged)) {}

  void call_leader(const LeaderCall& call);
  void submit(const Request& request);
  void create_service(const ServiceSpec& spec);
  void update_service(const std::string& name, const std::function<void(ServiceSpec&)>& change);
  void remove_service(const std::string& name);
  void update_node(const SimNode& node, const std::function<void(NodeSpec&)>& change);
  // Shuts the daemon down gracefully, and starts it again.
  void restart_daemon(SimNode& node, Duration downtime);

  void wait_for(const Condition& condition, Duration limit);
  void wait_for_convergence();
  void wait_until_down(const SimNode& node);
  // Waits until the leader lists no problem, has no open incident, and has delivered all messages.
  void wait_for_silence();

  SimWorld& world;
  const Store& store;

 private:
  const Condition has_converged_;
};

// Returns a service with one replica.
ServiceSpec simple_service(std::string name, std::string image);
// Returns a port of the routing mesh, whose number the swarm chooses.
PortConfig mesh_port_to(uint32_t target);

}  // namespace panal::sim
