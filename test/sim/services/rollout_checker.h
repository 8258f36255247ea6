// Checks that updates and rollbacks obey their settings, by observing what each write does to tasks. A slot's
// update step starts when a serving task of an older version is stopped, or gets a new task next to it. The
// step ends when `delay` has passed since the new task became healthy or exited.
#pragma once
#include "sim/world.h"
#include "store/store.h"

namespace panal::sim {

// Whether the node can run new tasks of this spec.
bool accepts_tasks(const Node* node, const TaskSpec& spec);

// Whether the status of the rollout says that it keeps a task because no node can run the replacement.
bool is_waiting_for_node(const Service& service);

class RolloutChecker {
 public:
  explicit RolloutChecker(SimWorld& world) : world_(world) {}

  // Called around each write. after() is called only if the write was applied.
  void before(const Store& store, const Command& command);
  void after(const Store& store, const Command& command);

 private:
  struct SlotView {
    std::set<std::string> older;    // tasks of older versions
    std::set<std::string> serving;  // those of them that are serving
    bool has_current_task = false;  // it has a task of the service's version
  };
  // The state of a service with an unfinished rollout, before a write.
  struct View {
    Service service;
    UpdateConfig config;
    bool is_scaling_down = false;  // it has more slots than replicas
    std::map<std::string, SlotView> slots;
    std::set<std::string> unevaluated;  // tasks without a verdict
  };
  struct Rollout {
    // For each slot in an update step: when its new task became healthy or exited.
    std::map<std::string, std::optional<WallTime>> steps;
    uint64_t failures = 0;
  };

  static View make_view(const Store& store, const Service& service);
  void check_verdicts(const Store& store, const View& view, Rollout& rollout, WallTime written);
  void check_failure_action(const Service& current, const View& view, const Rollout& rollout);
  void check_steps(const Store& store, const View& view, Rollout& rollout, WallTime written);
  void check_order(const Store& store, const View& view, const std::string& name, const SlotView& slot);
  bool is_step_open(const Store& store, const View& view, const std::string& slot,
                    const std::optional<WallTime>& ended, WallTime written) const;

  SimWorld& world_;
  std::map<std::string, View> views_;  // by service
  std::set<std::string> respecified_;  // services that the current write gives a new spec
  std::map<std::string, Rollout> rollouts_;
};

}  // namespace panal::sim
