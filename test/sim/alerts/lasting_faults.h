// The second judged phase: a few faults that last until they are repaired. Each must be in an open alert,
// unless its real cause is, and all alerts must be resolved after the repair. The causes are those that were
// injected, never those that the problems name.
#pragma once
#include "sim/alerts/operator.h"

namespace panal::sim {

class LastingFaults {
 public:
  // `roaming` is a worker with the roaming label.
  LastingFaults(Operator& user, SimNode& roaming, Random random)
      : user_(user), world_(user.world), roaming_(roaming), random_(random) {}

  // Returns the names of the faults and of their circumstances.
  std::vector<std::string> run();
  // Describes the faults, for the report of a failed run.
  std::string describe() const;

 private:
  struct Symptom {
    ProblemKind kind;
    std::string object;
  };
  struct Fault {
    std::string name;
    Symptom symptom;
    std::function<void()> repair;
    std::optional<Symptom> cause = {};
  };

  void pin_service();
  void take_node_down();
  void start_crash_loop();
  void require_missing_label();
  void publish_wrong_port();
  void exhaust_subnet();
  void crash_container();
  void make_container_unhealthy();

  void add_service_fault(std::string name, const ServiceSpec& spec, ProblemKind kind,
                         std::function<void(ServiceSpec&)> fix);
  void add_container_fault(const std::string& name, ContainerStatus status);
  void inject();
  void restart_leader();
  bool is_alerted(const Fault& fault) const;
  void record(std::string name);

  Operator& user_;
  SimWorld& world_;
  SimNode& roaming_;
  Random random_;
  SimNode* victim_ = nullptr;  // The node that stays down, if any does.
  std::vector<Fault> faults_;
  std::vector<std::string> names_;
};

}  // namespace panal::sim
