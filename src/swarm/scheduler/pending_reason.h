// Why a task waits, as codes with parameters, so that whoever shows it can say it in any language; and which
// commands would help. The words that managers store beside it are in explain_no_node.h. Pure.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "swarm/plan/inventory.h"
#include "swarm/scheduler/constraint.h"

namespace panal {

/// What stands against a task on one node.
struct Obstacle {
  /// down, not-ready, drained, paused; release, platform, constraint; processors, memory, resource; replicas,
  /// port
  std::string code;
  std::string
      detail;  // of a constraint "node.labels.disk==ssd", of a port "80/tcp", of a resource its kind, ...
  double free = 0, needed = 0;  // processors, bytes, pieces
  bool operator==(const Obstacle&) const = default;
};

struct PendingReason {
  /// no-node; task-before (it is still on node_id); pause (until then); text (what a manager has written)
  std::string code;
  std::string text, node_id;
  WallTime until;
  struct RejectedNode {
    std::string node_id;
    Obstacle obstacle;
  };
  std::vector<RejectedNode> nodes;    // those with one obstacle come first
  size_t omitted_nodes = 0;           // nodes that are not named
  std::vector<std::string> commands;  // commands of the stock client
};

/// Answers for many tasks of the same tables; what is alike is looked at once.
class PendingReasons {
 public:
  static constexpr size_t kMaxNodes = 8, kMaxCommands = 3;  // at most, of each task

  PendingReasons(const Store& store, WallTime now) : store_(store), now_(now) {}
  /// None: it does not wait, or nobody has tried yet to find a place for it.
  std::optional<PendingReason> explain(const ClusterTask& task);

 private:
  const ClusterTask* find_blocking_task(const ClusterTask& task) const;
  /// What a task asks of a node, made ready for many of them.
  struct Requirements {
    const ClusterTask& task;
    std::vector<Constraint> constraints;
    TaskSpec platforms;  // and nothing else
  };
  PendingReason explain_no_node(const ClusterTask& task);
  std::vector<Obstacle> obstacles(const Requirements& requirements, const Node& node);
  void add_resource_obstacles(std::vector<Obstacle>& out, const ClusterTask& task, const Node& node);
  const Reservations& reservations_on(const std::string& node_id);
  std::string suggest_command(const Obstacle& obstacle, const ClusterTask& task, const Node& node) const;

  const Store& store_;
  const WallTime now_;
  std::map<std::string, Inventory> inventories_;                     // by node
  std::map<std::pair<std::string, uint64_t>, PendingReason> cache_;  // by service and version of its spec
};

}  // namespace panal
