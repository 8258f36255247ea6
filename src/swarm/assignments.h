// Assignments are everything that one node must run and know: its tasks with their secrets and configs, the
// endpoint tables of their networks, and the routing mesh. The leader derives them from the store and sends
// incremental updates. On the agent, an AssignmentView reassembles them.
//
// The tables are the part that configures networking: the nodes, the routing mesh, the HTTP routes and the
// endpoints of each network. Their index is the Raft index that they reflect. An agent acknowledges it once
// the kernel has them, and the leader waits for that before it stops a task that has left them. Saved tables
// are those of an earlier daemon process. They have the index 0, and apply until a manager responds.
//
// An update consists of rows, each with a scope, a key and a JSON value. A scope is a group of rows that is
// dropped as a whole, such as "network/ID" or "node/ID".
#pragma once
#include "model/cluster.h"
#include "store/store.h"

namespace panal {

struct HttpIngressTable;

// Agents cap the leader's heartbeat factor at this value. With a larger one, they would take too long to
// notice a hung leader.
constexpr uint32_t kMaxHeartbeatFactor = 200;

struct EndpointRow {
  // `address` has no prefix length
  std::string task_id, service_id, service_name, address, node_id, node_address;
  std::vector<std::string> names;  // DNS names: the service name and its aliases
  std::string task_name;
  // `local`: on this node. `serving`: running, healthy and not draining.
  bool local = false, serving = false;
  std::vector<std::string> hostnames = {};  // DNS names of this container alone: its hostname and short ID
  std::string stack = {};                   // lets DNS resolve a name within the client's own stack
  // The task has not served yet, and is not being stopped. DNS may return it anyway, because starting tasks
  // may need each other to become healthy.
  bool starting = false;
  bool ipv6_disabled = false;  // by the container's sysctls; DNS then omits its IPv6 address
  uint16_t exposed_port = 0;   // see TaskStatus
  bool operator==(const EndpointRow&) const = default;
};

// The DNS names of a stack's service on one network. They belong to the stack even while it has no task.
struct StackServiceRow {
  std::string service_id, stack;
  std::vector<std::string> names;
};

struct NetworkTable {
  ClusterNetwork network;
  std::vector<EndpointRow> rows;
  std::vector<std::pair<std::string, std::string>> vips;  // service ID, address without prefix length
  std::vector<StackServiceRow> stack_services = {};
};

struct MeshRow {
  std::string task_id, service_id, address, node_id;
  uint32_t node_index = 0;
  bool serving = false;
  bool ipv6 = false;  // its published ports are served on IPv6, too
};

// Every list is sorted by ID.
struct Assignments {
  uint64_t index = 0;
  std::vector<ClusterTask> tasks;
  // The task ID and service ID of each task that has mounts and whose service has been removed.
  std::vector<std::pair<std::string, std::string>> removed_service_tasks;
  std::vector<SecretObject> secrets, configs;
  std::vector<NetworkTable> networks;
  std::vector<ClusterVolume> volumes;  // those in which the node has a role; see role_of()
  // The ID and name of every cluster volume, so that a node without a copy does not take one for a local
  // volume.
  std::vector<std::pair<std::string, std::string>> volume_names;
  // The routing mesh. The subnet is empty if there is no ingress network.
  std::string mesh_subnet;
  int mesh_mtu = 0;              // its interfaces' MTU, if the ingress network has the option; or 0
  std::vector<Node> mesh_nodes;  // only the fields in MeshNodeInfo
  std::vector<MeshRow> mesh_rows;
  std::vector<Service> mesh_services;                         // only their IDs, ports and ingress VIPs
  std::vector<std::pair<std::string, std::string>> managers;  // node ID, address
  NodeRole role = NodeRole::kWorker;
  std::string ca_bundle;  // the PEM certificates that the node trusts
  TransportSettings transport;
  std::optional<AddressAssignment> floating_address;  // unset if the node must not hold one
  // Null if the swarm has neither routes nor ingress settings, or if the node runs no proxy. encode() omits
  // it. An update that changes the table replaces it, so comparing the pointers detects a change.
  std::shared_ptr<const HttpIngressTable> http;
  // The source address of the node's session, if the node has advertised a different one. It is not saved.
  // The node uses it to detect that it is behind NAT.
  std::string observed_address;

  bool is_from_leader() const { return index != 0; }
};

std::string encode(const Assignments& assignments);
Result<Assignments> decode_assignments(const std::string& bytes);

// Builds a node's assignments from the messages of one dispatcher session.
class AssignmentView {
 public:
  explicit AssignmentView(std::string node_id) : node_id_(std::move(node_id)) {}
  // Applies one message. After an error the view is unusable, and the agent must open a new session, which
  // starts with a full snapshot.
  Result<> apply(const std::string& update);
  const Assignments& current() const { return current_; }
  // The factor by which both sides lengthen their heartbeat interval.
  uint32_t heartbeat_factor() const { return heartbeat_factor_; }

 private:
  void drop_scope(const std::string& scope);
  Result<> apply_row(const std::string& scope, const std::string& key, const std::string& json);
  Result<> apply_http_row(const std::string& key, const std::string& json);

  std::string node_id_;
  Assignments current_;
  std::shared_ptr<HttpIngressTable> changed_http_;  // the copy of `current_.http` that this update modifies
  uint32_t heartbeat_factor_ = 1;
};

}  // namespace panal
