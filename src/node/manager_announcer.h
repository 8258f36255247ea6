// Sends other nodes the address of a manager that has moved. The leader calls the nodes that have no session,
// and a manager without a leader calls any nodes that it knows, because they pass its address on to the other
// managers. This works across routers, where multicast does not. A manager that has never moved sends
// nothing.
#pragma once
#include "node/manager_locator.h"

namespace panal {

class ManagerAnnouncer {
 public:
  struct Deps : MemberContext {
    const ManagerHost& host;
    ManagerLocator& locator;
    const AgentHost& agent;
  };
  explicit ManagerAnnouncer(Deps deps) : deps_(deps) {}

  // Call it when the node starts and whenever it moves.
  void start();
  void stop();
  // Call it when the node's role has changed.
  void reconcile();

 private:
  // Returns true while the announcer is started on a manager that has ever moved.
  bool has_work() const;
  Task<void> run();
  std::vector<std::string> next_targets();
  Task<void> announce_to_each(std::vector<std::string>& targets);

  Deps deps_;
  std::string announced_address_;  // The address that this node, as the leader, has sent to all nodes.
  std::optional<std::vector<Node>> saved_nodes_;  // Cached while there is no leader.
  size_t next_target_ = 0;                        // Rotates through the targets of limited rounds.
  std::string last_round_address_;
  bool enabled_ = false, running_ = false;
  bool restarted_ = false;  // start() was called again, so the next round comes soon.
  Event wake_;
};

}  // namespace panal
