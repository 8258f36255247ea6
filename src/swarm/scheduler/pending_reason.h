// Why a task waits, as codes with parameters, so that whoever shows it can say it in any language; and which
// commands would help. The words that managers store beside it are in no_node.h. Pure.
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
      what;  // of a constraint "node.labels.disk==ssd", of a port "80/tcp", of a resource its kind, ...
  double free = 0, needed = 0;  // processors, bytes, pieces
  bool operator==(const Obstacle&) const = default;
};

struct Waiting {
  /// no-node; task-before (it is still on node_id); pause (until then); text (what a manager has written)
  std::string code;
  std::string text, node_id;
  WallTime until;
  struct Refusal {
    std::string node_id;
    Obstacle obstacle;
  };
  std::vector<Refusal> nodes;     // those with one obstacle come first
  size_t more = 0;                // nodes that are not named
  std::vector<std::string> help;  // commands of the stock client
};

/// Answers for many tasks of the same tables; what is alike is looked at once.
class WaitingReasons {
 public:
  static constexpr size_t kNodes = 8, kHelp = 3;  // at most, of each task

  WaitingReasons(const Store& store, WallTime now) : store_(store), now_(now) {}
  /// None: it does not wait, or nobody has tried yet to find a place for it.
  std::optional<Waiting> of(const ClusterTask& task);

 private:
  const ClusterTask* in_the_way(const ClusterTask& task) const;
  /// What a task asks of a node, made ready for many of them.
  struct Wish {
    const ClusterTask& task;
    std::vector<Constraint> constraints;
    TaskSpec platforms;  // and nothing else
  };
  Waiting no_node(const ClusterTask& task);
  std::vector<Obstacle> obstacles(const Wish& wish, const Node& node);
  void add_room(std::vector<Obstacle>& out, const ClusterTask& task, const Node& node);
  const Needs& taken_on(const std::string& node_id);
  std::string command_against(const Obstacle& obstacle, const ClusterTask& task, const Node& node) const;

  const Store& store_;
  const WallTime now_;
  std::map<std::string, Inventory> taken_;                           // by node
  std::map<std::pair<std::string, uint64_t>, Waiting> of_services_;  // by service and version of its spec
};

}  // namespace panal
