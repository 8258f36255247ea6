// Runs keepalived while this node is a candidate for the swarm's floating address, sets its priority, and
// reports its role. Otherwise it has no process, file or timer.
//
// It lives as long as the daemon. Call start() once the containers are adopted and the swarm has resumed.
// Until the first assign(), as on a locked manager, an adopted keepalived stays as it is.
#pragma once
#include "agent/floating_address/keepalived_config.h"
#include "agent/floating_address/keepalived_container.h"

namespace panal {

class NodeIngress;
struct Assignments;

class AddressKeeper {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    AddressHost& host;
    const NodeIngress& ingress;
    std::string dir;
    std::function<void(const std::optional<AddressFacts>&)> on_facts_changed;
  };
  explicit AddressKeeper(Deps deps)
      : deps_(std::move(deps)), keepalived_(deps_.containers, deps_.host, deps_.dir) {}

  // `is_connected` returns whether the agent has a session with the leader.
  void start(std::function<bool()> is_connected);
  // keepalived keeps running, and keeps the address.
  void stop() { stop_.cancel(); }

  void assign(const Assignments& assignments);
  // Hands the address over, and ignores all assignments until resume().
  Task<void> withdraw();
  void resume(std::string node_id) {
    node_id_ = std::move(node_id);
    is_withdrawn_ = false;
  }

  AddressHost& host() const { return deps_.host; }
  std::optional<FloatingAddress> assigned() const {
    return assignment_ ? std::optional(assignment_->floating) : std::nullopt;
  }

 private:
  void wake();
  Task<void> run();
  Task<Result<>> reconcile();
  Task<Result<>> start_keepalived(AddressAssignment assignment, std::string config);
  bool needs_restart(const AddressAssignment& assignment, const std::string& config, bool is_holder) const;
  int priority(const AddressAssignment& assignment, bool is_holder) const;
  void report_role(const std::string& address, bool is_holder);
  Task<void> survey_as_holder(std::string address);
  void report(std::optional<AddressFacts> facts);

  const Deps deps_;
  KeepalivedContainer keepalived_;
  std::function<bool()> is_connected_;
  std::string node_id_;

  std::optional<AddressAssignment> assignment_;
  bool is_assignment_known_ = false, is_withdrawn_ = false;
  bool knows_routes_ = false;  // After a reboot, only a manager has the swarm's routes.
  bool has_served_ = false;    // This node holds the address, and not only as a last resort.
  std::optional<MonoTime>
      started_at_;  // Unset if this daemon has not started keepalived, or has seen it end.
  MonoTime next_start_at_;
  MonoTime keep_until_;  // A holder without an assignment hands over at this time.
  MonoTime next_survey_at_;
  std::string conflict_;  // Describes another device that has the address which this node holds.
  PriorityCheck priority_check_;
  std::optional<AddressFacts> facts_;

  bool needs_pass_ = false;
  Event wake_, pass_finished_;
  Subscription container_changes_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
