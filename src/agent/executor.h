// The interface through which the agent runs tasks and configures networks. TaskExecutor implements it on the
// real engine, and the simulator with fake containers.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/signal.h"
#include "base/task.h"
#include "model/swarm_paths.h"
#include "swarm/assignments.h"
#include "swarm/policy/autoscaler.h"

namespace panal {

class AddressKeeper;
class FactSource;
class NodeIngress;
struct PathQuery;
struct PathReport;
class Tunnel;
class TunnelPaths;

class Executor {
 public:
  struct Exit {
    int code = 0;
    std::string error;                         // Replaces the default message for a non-zero exit code.
    FailureCause cause = FailureCause::kNone;  // Only kStopped comes without `error`.
  };
  enum class Stage { kNotStarted, kRunning, kExited };
  // kPending means that the attachment has been requested, but that no running container is connected through
  // it.
  enum class AttachmentState { kNone, kPending, kRunning };
  using LeaderCall = std::function<Task<Result<std::string>>(std::string method, std::string request)>;

  virtual ~Executor() = default;

  // ---- The node

  virtual NodeDescription describe() = 0;
  // Sets the node's ID, and the address and port of its overlay network traffic. It also undoes interrupt().
  virtual void set_node(std::string, std::string, uint16_t) {}
  // Changes the address of the overlay network traffic. It takes effect with the next apply_tables().
  virtual void set_data_address(std::string) {}
  // Makes every call that waits return, because the agent is stopping. The containers keep running.
  virtual void interrupt() {}
  // Prepares to leave the swarm. When this returns, other nodes send no new connections to the local tasks.
  virtual Task<void> withdraw() { co_return; }
  // Removes the swarm's networks when the node leaves.
  virtual Task<void> leave() { co_return; }

  // ---- Tasks

  // Pulls the image, sets up the networks and creates the container. Returns the container's ID. Idempotent.
  virtual Task<Result<std::string>> prepare(ClusterTask task) = 0;
  // Cancels the image pull of a prepare() call for this task, if one is in progress.
  virtual void cancel_prepare(const std::string&) {}
  virtual Task<Result<>> start(std::string container_id) = 0;
  // Waits until the container exits, and reports its health to `on_health` in the meantime. It stops a
  // container that becomes unhealthy.
  virtual Task<Result<Exit>> wait(std::string container_id,
                                  std::function<void(bool healthy, int pid)> on_health) = 0;
  virtual Task<Result<>> stop(std::string container_id) = 0;
  virtual Task<Result<>> remove(std::string container_id) = 0;

  // Returns the container ID of every task on this node, running or not, by task ID. The worker uses it to
  // adopt the containers of an earlier daemon process.
  virtual std::map<std::string, std::string> task_containers() = 0;
  // Returns how far the container has progressed. A paused container counts as running, and an unknown one as
  // not started.
  virtual Stage stage(const std::string& container_id) = 0;
  // Returns true while another task's container holds an exclusive device that this container needs.
  virtual bool is_waiting_for_devices(const std::string&) { return false; }
  // Returns the container's mounts, with their templates expanded.
  virtual std::vector<Mount> mounts(const std::string&) { return {}; }
  // Returns the container's ports that are published in host mode, for the task's status.
  virtual std::vector<PortConfig> host_ports(const std::string&) { return {}; }
  // Returns true if the container also listens on its published ports over IPv6. The routing mesh forwards
  // IPv6 directly only if all serving tasks of the service do.
  virtual bool serves_ipv6(const std::string&) { return false; }
  // Returns the only TCP port that the container's image exposes, or 0. The HTTP ingress uses it for a route
  // that names no port.
  virtual uint16_t exposed_port(const std::string&) { return 0; }
  // Returns the `local` volumes that have other options than the container's mounts specify.
  virtual std::vector<OutdatedTaskVolume> outdated_volumes(const std::string&) { return {}; }
  // Returns TaskStatus::has_portable_mounts for a container that wait() is waiting for.
  virtual bool has_portable_mounts(const std::string&) { return false; }
  // Returns the container's resource usage for autoscaling and the web UI, or nullopt if it is unknown.
  virtual std::optional<TaskUsage> usage(const std::string&) { return std::nullopt; }
  // Returns how many requests the container has served since the first call, or nullopt if that is not known
  // yet. Autoscaling and the web UI use it.
  virtual std::optional<uint64_t> request_count(const std::string&) { return std::nullopt; }

  // ---- Networks

  // Configures networks, endpoint tables and the routing mesh from the assignments.
  virtual Task<Result<>> apply_tables(const Assignments& assignments) = 0;
  // Returns the state of a standalone container's attachment, by the ID of the attachment's task.
  virtual AttachmentState attachment_state(const std::string&) { return AttachmentState::kNone; }
  // Sets the open WireGuard tunnel and its path selection. Both are null while the node has none.
  virtual void set_tunnel(Tunnel*, TunnelPaths*) {}
  // Returns the probe results that the agent sends to the leader, or null. Do not keep the pointer.
  virtual const PathReport* path_report() const { return nullptr; }
  // Returns the paths of path_report() in the API's form, for a node that lacks the leader's view.
  virtual SwarmPaths summarize_own_paths(const PathQuery&) const { return {}; }

  // Requests network attachments for standalone containers. It is set only while the node is in a swarm.
  LeaderCall call_leader;
  Signal<> attachments_changed;               // An attachment_state() may have changed.
  Signal<> description_changed;               // The result of describe() has changed.
  NodeIngress* ingress = nullptr;             // The HTTP ingress proxy; null if the executor cannot run one.
  FactSource* facts = nullptr;                // Null if the node reports no facts.
  AddressKeeper* floating_address = nullptr;  // Null if the executor cannot hold one.
};

}  // namespace panal
