// Decides whether one service has shown what a deployment requires. Only evidence verifies it. This code does
// no I/O and keeps no state. Tasks and the containers of projects give the same evidence.
// docs/reference/stacks.md and docs/reference/projects.md have the rules as tables.
#pragma once
#include "swarm/verdict/service_ports.h"

namespace panal::stacks {

// What the nodes have reported about the tasks of a service. Only the leader has it at first hand.
struct TaskReports {
  ServicePorts ports = {};
  bool has_unconfirmed_task = false;  // see find_unconfirmed_task()
};
using ReadReports = std::function<TaskReports(const Service&)>;
TaskReports read_reports(const Store& store, const LeaderFacts& facts, const Service& service, WallTime now);

enum class Goal {
  kStart,   // Each task runs and is healthy, or has finished. This is enough for a dependency.
  kServe,   // Each task has also stayed up for the monitor period, and its required ports listen.
  kFinish,  // Each task has exited with code 0.
  kServeOrFinish,
};
// The goal of a service in a deployment's result. `must_complete` has the names of the services whose
// completion another one depends on.
Goal choose_goal(const Store& store, const Service& service, const std::set<std::string>& must_complete);
std::set<std::string> find_awaited_completions(const StackHistory& history);

// What an open judgment waits for. The first three count as progress.
enum class Awaiting {
  kMonitor,    // only the end of the monitor period
  kJob,        // the end of a running job or one-time command
  kProgress,   // something else that has an end of its own, such as a pull or a health check
  kPlacement,  // a node, a device, an address or a network
  kEvidence,   // a port, or the report of a node
  kRecovery,
};

struct Judgment {
  enum class Verdict { kVerified, kOpen, kFailed };
  Verdict verdict = Verdict::kOpen;
  std::string status = {};         // a phrase such as "converged", or the cause of a wait or a failure
  DeploymentFailure failure = {};  // unless it is verified: what is wrong, or what it waits for
  Awaiting awaiting = Awaiting::kRecovery;
  // With kMonitor, the end of the period. With kPlacement, the start of the wait.
  WallTime time = {};
  bool has_finished = false;  // It is verified because its tasks have exited.
  bool is_down = false;       // It has a fault, as opposed to only being started.

  bool is_verified() const { return verdict == Verdict::kVerified; }
  bool is_open() const { return verdict == Verdict::kOpen; }
  bool is_progressing() const { return is_open() && awaiting <= Awaiting::kProgress; }
  bool has_failed() const { return verdict == Verdict::kFailed; }
};

// A new service may exit a few times while a service that it needs is starting.
constexpr uint64_t kMaxEarlyExits = 3;

// What the tasks or the containers of a service have shown of its current release.
struct Evidence {
  enum class Stage { kNone, kStarted /* and healthy */, kServing /* for the monitor period */, kFinished };
  struct Finding {
    std::string text, task_id = {};
    std::string_view predicate = {};  // It follows the service's name, as in " is not running".
    Awaiting awaiting = Awaiting::kProgress;
    WallTime time = {};  // as in Judgment
  };
  std::string service;
  std::string_view noun, success;  // "task" or "container", and the status once it is verified
  uint64_t desired = 0;
  std::multiset<Stage> stages = {};      // one for each slot or container
  bool is_running = false;               // in any of them
  bool is_settled = true;                // Nothing else is in progress, unknown or faulty.
  std::string_view job = "job running";  // the status while its end is awaited
  ServicePorts ports = {};
  std::optional<Finding> fault = {};       // No restart will end it.
  std::optional<Finding> crash_loop = {};  // after kMaxEarlyExits
  std::optional<Finding> wait = {};        // unset: only the monitor period remains
  WallTime monitor_end = {};
  Finding quit = {};  // the failure if one has finished, but should serve
};
Judgment judge(const Evidence& evidence, Goal goal);

// Collects the evidence of the service's tasks. Only the failures of tasks that have started after `since`
// count toward the limit. The planner must have nothing left to do.
Judgment judge(const Store& store, const Service& service, TaskReports reports, Goal goal, WallTime since,
               WallTime now);

// Names the service in `reason`, and adds the last task that has ended by itself after `since`.
DeploymentFailure describe_service_failure(const Store& store, const Service& service,
                                           const std::string& reason, WallTime since);

}  // namespace panal::stacks
