// Updates and rollbacks go as their settings ask for, judged by what each of the leader's writes does to
// tasks. A slot's turn begins where a good task of an older version has to go, or gets a new one beside it;
// it ends when `delay` has passed since the new one ran well or ended by itself.
#pragma once
#include "sim/world.h"
#include "store/store.h"

namespace panal::sim {

/// May a task of this spec run there, new ones included?
bool accepts_tasks(const Node* node, const TaskSpec& spec);

class RolloutChecker {
 public:
  explicit RolloutChecker(SimWorld& world) : world_(world) {}

  /// Around each write; `after` only if it counted.
  void before(const Store& store, const Command& command);
  void after(const Store& store, const Command& command);

 private:
  struct SlotView {
    std::set<std::string> older;    // tasks of older versions
    std::set<std::string> serving;  // the good ones of them
    bool has_current_task = false;  // it has one of the service's version
  };
  /// A service with an open rollout, before a write.
  struct View {
    Service service;
    UpdateConfig config;
    bool is_scaling_down = false;  // some of its slots are to go
    std::map<std::string, SlotView> slots;
    std::set<std::string> unevaluated;  // tasks
  };
  struct Rollout {
    std::map<std::string, std::optional<WallTime>> steps;  // slot -> when its new task ran well or ended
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
  std::set<std::string> respecified_;  // services that get a new spec
  std::map<std::string, Rollout> rollouts_;
};

}  // namespace panal::sim
