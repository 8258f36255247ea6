// Explains why a task is pending, as codes with parameters that a client can render in any language, and
// suggests commands that would unblock it. The message that the scheduler stores in the task comes from
// pending_message.h.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "swarm/plan/inventory.h"
#include "swarm/scheduler/constraint.h"

namespace panal {

enum class ObstacleCode {
  kNodeDown,
  kNodeNotReady,
  kNodeDrained,
  kNodePaused,
  kPlatform,
  kConstraint,
  kCpus,
  kMemory,
  kGenericResource,
  kMaxReplicas,
  kHostPort,
  kDevice,
  kVolumePlugin
};
// The names of both kinds of code are part of GET /panal/changes.
std::string_view name_of(ObstacleCode code);

// One reason why a node cannot run a task.
struct Obstacle {
  ObstacleCode code = ObstacleCode::kNodeDown;
  // The constraint ("node.labels.disk==ssd"), port ("80/tcp"), resource kind, platform or release. For a
  // device or a volume plugin, it is a phrase.
  std::string detail;
  double free = 0, needed = 0;  // in CPUs, bytes or items
  bool operator==(const Obstacle&) const = default;
};

enum class PendingCode {
  kNoNode,        // see `nodes`
  kPreviousTask,  // the previous task of a singleton still runs on `node_id`
  kRestartDelay,  // see `until`
  kOther,         // only the task's error in `text` is known
};
std::string_view name_of(PendingCode code);

// The first constraint of a task that none of the nodes meets which meet its earlier ones.
struct UnmetConstraint {
  std::string explanation;  // complete sentences, with the values that those nodes have
  // A docker command. It needs a person's consent, because the task may then run where its data is not.
  std::string removal_command;
};

struct PendingDiagnosis {
  PendingCode code = PendingCode::kOther;
  std::string text, node_id;
  WallTime until;
  struct RejectedNode {
    std::string node_id;
    Obstacle obstacle;
  };
  std::vector<RejectedNode> nodes;    // those with a single obstacle come first
  size_t omitted_nodes = 0;           // rejected nodes that `nodes` does not list
  std::vector<std::string> commands;  // docker commands that would unblock the task
  std::optional<UnmetConstraint> unmet_constraint;
};

// Whether the spec reserves more CPUs or memory than the whole node has.
bool exceeds_node(const TaskSpec& spec, const Node& node);

// Explains many tasks of one store, which must not change meanwhile. Tasks with the same requirements share
// one result.
class PendingDiagnoser {
 public:
  static constexpr size_t kMaxNodes = 8, kMaxCommands = 3;  // per task

  PendingDiagnoser(const Store& store, WallTime now) : store_(store), now_(now) {}
  // Returns nullopt if the task is not pending, or if the scheduler has not tried to place it yet.
  std::optional<PendingDiagnosis> explain(const ClusterTask& task);

 private:
  const ClusterTask* find_blocking_task(const ClusterTask& task) const;
  // A task's requirements, parsed once for all nodes.
  struct Requirements {
    const ClusterTask& task;
    std::vector<Constraint> constraints;
    TaskSpec platforms;  // a spec with only the platforms set
  };
  PendingDiagnosis diagnose(const ClusterTask& task);
  PendingDiagnosis explain_no_node(const ClusterTask& task, const Node* preferred);
  std::vector<Obstacle> obstacles(const Requirements& requirements, const Node& node);
  void add_resource_obstacles(std::vector<Obstacle>& out, const ClusterTask& task, const Node& node);
  const Reservations& reservations_on(const std::string& node_id);
  std::string suggest_command(const Obstacle& obstacle, const ClusterTask& task, const Node& node) const;

  const Store& store_;
  const WallTime now_;
  std::map<std::string, Inventory> inventories_;                        // by node
  std::map<std::pair<std::string, uint64_t>, PendingDiagnosis> cache_;  // by service and spec version
};

}  // namespace panal
