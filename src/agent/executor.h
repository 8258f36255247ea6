// The interface through which the agent runs tasks and configures networks. TaskExecutor implements it on the
// real engine, and the simulator with fake containers.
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
  // Sets the node's ID, and the address and port of its overlay network traffic.
  virtual void set_node(std::string, std::string, uint16_t) {}
  // Removes the swarm's networks when the node leaves.
  virtual Task<void> leave() { co_return; }
  std::function<Task<Result<std::string>>(std::string method, std::string request)>
      call_leader;  // Null outside a swarm.
  // Pulls the image, sets up the networks and creates the container. Returns the container's ID. Idempotent.
  virtual Task<Result<std::string>> prepare(ClusterTask task) = 0;
  // Cancels the image pull of a prepare() call for this task, if one is in progress.
  virtual void cancel_prepare(const std::string&) {}
  virtual Task<Result<>> start(std::string container_id) = 0;
  struct Exit {
    int code = 0;
    std::string error;
  };
  // Waits until the container exits, and reports its health to `on_health` in the meantime.
  virtual Task<Result<Exit>> wait(std::string container_id,
                                  std::function<void(bool healthy, int pid)> on_health) = 0;
  // Makes every wait() return because the agent is stopping. The containers keep running.
  virtual void interrupt() {}
  virtual Task<Result<>> stop(std::string container_id) = 0;
  virtual Task<Result<>> remove(std::string container_id) = 0;
  // Returns the container ID of every task on this node, running or not, by task ID.
  virtual std::map<std::string, std::string> task_containers() = 0;
  enum class Stage { kNotStarted, kRunning, kExited };
  // Returns kNotStarted for an unknown container.
  virtual Stage stage(const std::string& container_id) = 0;
  // Returns the container's ports that are published in host mode.
  virtual std::vector<PortConfig> host_ports(const std::string&) { return {}; }
  // Returns nullopt if the usage is unknown.
  virtual std::optional<TaskUsage> usage(const std::string&) { return std::nullopt; }
  // Returns how many requests the container has served since the first call, or nullopt if that is not known
  // yet.
  virtual std::optional<uint64_t> request_count(const std::string&) { return std::nullopt; }
  // Returns true if the container also listens on its published ports over IPv6.
  virtual bool serves_ipv6(const std::string&) { return false; }
  // The state of a standalone container's attachment to a swarm network, by the ID of the attachment's task.
  enum class AttachmentState { kNone, kPending, kRunning };
  virtual AttachmentState attachment_state(const std::string&) { return AttachmentState::kNone; }
  std::function<void()> on_attachments_changed;
  // Configures networks, endpoint tables and the routing mesh from the assignments.
  virtual Task<Result<>> apply_tables(const Assignments& assignments) = 0;
  // Prepares to leave the swarm. When this returns, other nodes send no new connections to the local tasks.
  virtual Task<void> withdraw() { co_return; }
  virtual NodeDescription describe() = 0;
};

}  // namespace panal
