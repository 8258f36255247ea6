// The verdict on a service, a job or a container, as swarm/verdict/ decides it and the API returns it.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/enum_names.h"

namespace panal {

// With the value "no", a closed port of this service or container is no problem.
inline constexpr const char* kCheckPortsLabel = "panal.check-ports";

enum class WorkloadState { kUnknown, kWorking, kStarting, kWaiting, kFailing, kStopped };

inline constexpr std::array<std::string_view, 6> kWorkloadStateNames = {"unknown", "working", "starting",
                                                                        "waiting", "failing", "stopped"};
inline std::string_view name_of(WorkloadState state) {
  return kWorkloadStateNames[static_cast<size_t>(state)];
}
inline bool from_name(std::string_view name, WorkloadState& state) {
  if (!find_enum(kWorkloadStateNames, name, state)) state = WorkloadState::kUnknown;
  return true;
}

enum class WorkloadReason {
  kNone,
  // Waiting
  kNoNode,        // No node can run the task.
  kNodeDown,      // The node of the task is not ready. For a container, the state is unknown.
  kPreviousTask,  // The task that it replaces has not stopped.
  kVolume,
  kDevice,
  kAddress,  // A network has no free address, or the swarm no free port.
  kSlowStart,
  // Failing
  kExited,
  kCrashLoop,
  kNotStarted,
  kUnhealthy,
  kPaused,       // A person has paused a task's container, which still receives requests.
  kNetworkLost,  // The container whose network it shares has ended.
  kDataLeft,     // A task runs without the data of its `local` volume.
  // Failing, or starting while the grace period lasts for a port that is likely to stay closed.
  kPortClosed,
  kOther,
};

inline constexpr std::array<std::string_view, 17> kWorkloadReasonNames = {
    "",        "no-node",      "node-down", "previous-task", "volume",      "device",
    "address", "slow-start",   "exited",    "crash-loop",    "not-started", "unhealthy",
    "paused",  "network-lost", "data-left", "port-closed",   "other"};
inline std::string_view name_of(WorkloadReason reason) {
  return kWorkloadReasonNames[static_cast<size_t>(reason)];
}
inline bool from_name(std::string_view name, WorkloadReason& reason) {
  if (!find_enum(kWorkloadReasonNames, name, reason)) reason = WorkloadReason::kOther;
  return true;
}

enum class WorkloadType { kUnknown, kService, kJob, kContainer };

inline constexpr std::array<std::string_view, 4> kWorkloadTypeNames = {"unknown", "service", "job",
                                                                       "container"};
inline std::string_view name_of(WorkloadType type) { return kWorkloadTypeNames[static_cast<size_t>(type)]; }
inline bool from_name(std::string_view name, WorkloadType& type) {
  if (!find_enum(kWorkloadTypeNames, name, type)) type = WorkloadType::kUnknown;
  return true;
}

struct WorkloadVerdict {
  WorkloadType type = WorkloadType::kUnknown;
  std::string id, name, image;
  std::string group;  // the stack or the Compose project
  WorkloadState state = WorkloadState::kUnknown;
  WorkloadReason reason = WorkloadReason::kNone;
  // The reason as a phrase, such as "nothing listens on port 80; the task listens on 3000".
  std::string message;
  uint64_t working = 0, desired = 0;  // tasks; a container counts as one
  // A container's node. For a service, these describe the task that shows the reason.
  std::string node_id, node, task_id;
  std::optional<int> exit_code;
  bool operator==(const WorkloadVerdict&) const = default;
};

// Those that need attention come first.
struct WorkloadList {
  std::vector<WorkloadVerdict> workloads = {};
  uint64_t omitted = 0;
};

using WorkloadCounts = std::map<std::pair<WorkloadType, WorkloadState>, uint64_t>;

template <class A>
void fields(A& a, WorkloadVerdict& workload) {
  a("Type", workload.type);
  a("ID", workload.id);
  a("Name", workload.name);
  a("Image", workload.image);
  a("Group", workload.group);
  a("State", workload.state);
  a("Reason", workload.reason);
  a("Message", workload.message);
  a("Working", workload.working);
  a("Desired", workload.desired);
  a("NodeID", workload.node_id);
  a("Node", workload.node);
  a("TaskID", workload.task_id);
  a.opt("ExitCode", workload.exit_code);
}

}  // namespace panal
