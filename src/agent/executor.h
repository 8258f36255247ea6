// What a worker needs of its node to run tasks: the real engine, or the simulator's fake containers.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/task.h"
#include "swarm/assignments.h"
#include "swarm/policy/autoscaler.h"

namespace panal {

class Executor {
 public:
  virtual ~Executor() = default;
  /// What this node is called in the swarm; address and port: where the packets of the cluster's networks
  /// come to.
  virtual void set_node(std::string, std::string, uint16_t) {}
  /// The node leaves the swarm: its networks go.
  virtual Task<void> leave() { co_return; }
  std::function<Task<Result<std::string>>(std::string method, std::string request)>
      call_leader;  // in a swarm only
  /// Makes image, networks and container of a task ready; idempotent. The id of its container.
  virtual Task<Result<std::string>> prepare(ClusterTask task) = 0;
  /// A task whose prepare() may be under way is not wanted any more: what it fetches is given up.
  virtual void cancel_prepare(const std::string&) {}
  virtual Task<Result<>> start(std::string container_id) = 0;
  struct Exit {
    int code = 0;
    std::string error;
  };
  /// Returns when the container has ended; `on_health` is told whether it passes its check.
  virtual Task<Result<Exit>> wait(std::string container_id,
                                  std::function<void(bool healthy, int pid)> on_health) = 0;
  /// Makes every wait() return: the worker ends, its containers go on.
  virtual void interrupt() {}
  virtual Task<Result<>> stop(std::string container_id) = 0;
  virtual Task<Result<>> remove(std::string container_id) = 0;
  /// Containers of tasks that exist on this node: task id -> container id, running or not.
  virtual std::map<std::string, std::string> task_containers() = 0;
  enum class Stage { kNotStarted, kRunning, kExited };
  /// Of one that is not there: kNotStarted.
  virtual Stage stage(const std::string& container_id) = 0;
  /// Ports of this node that lead to the container.
  virtual std::vector<PortConfig> host_ports(const std::string&) { return {}; }
  /// What the container has used; nullopt: nobody knows.
  virtual std::optional<TaskUsage> usage(const std::string&) { return std::nullopt; }
  /// How many requests it has answered since the first call; nullopt: nobody knows yet.
  virtual std::optional<uint64_t> request_count(const std::string&) { return std::nullopt; }
  /// Are its published ports served on IPv6, too?
  virtual bool serves_ipv6(const std::string&) { return false; }
  /// A place of a plain container on a network of the cluster, by its task: is it still wanted here?
  enum class AttachmentState { kNone, kPending, kRunning };
  virtual AttachmentState attachment_state(const std::string&) { return AttachmentState::kNone; }
  std::function<void()> on_attachments_changed;  // called when one came up or went
  /// Programs networks, endpoint tables and the mesh as the assignments say.
  virtual Task<Result<>> apply_tables(const Assignments& assignments) = 0;
  /// The node leaves, and its tasks end: when this returns, the others send them no new connections.
  virtual Task<void> withdraw() { co_return; }
  virtual NodeDescription describe() = 0;
};

}  // namespace panal
