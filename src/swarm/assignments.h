// What one node must run and know: its tasks with their secrets, the endpoint tables of the networks they are
// on, the routing mesh. The leader derives it from the store (board.h) and sends differences; AssignmentView
// puts them together again. Pure.
#pragma once
#include "model/cluster.h"
#include "store/store.h"

namespace panal {

/// A leader that asks for more is not followed further: nodes would hardly notice any more that it hangs.
constexpr uint32_t kMaxHeartbeatFactor = 200;

struct EndpointRow {
  std::string task_id, service_id, service_name, address, node_id, node_address;  // address without prefix
  std::vector<std::string> names;  // DNS: service name, aliases
  std::string task_name;
  bool local = false, serving = false;      // local: on this node; serving: running, healthy, not draining
  std::vector<std::string> hostnames = {};  // DNS names of this container alone: its hostname and short ID
  std::string stack = {};
  bool starting = false;  // it has not served yet, and it is not being stopped
  bool ipv6_disabled = false;
  bool operator==(const EndpointRow&) const = default;
};

/// The label that names the stack of a service and of its containers.
constexpr const char* kStackNamespaceLabel = "com.docker.stack.namespace";

/// The DNS names of a stack's service on one network. They belong to the stack even while it has no task.
struct StackServiceRow {
  std::string service_id, stack;
  std::vector<std::string> names;
};

struct NetworkTable {
  ClusterNetwork network;
  std::vector<EndpointRow> rows;
  std::vector<std::pair<std::string, std::string>> vips;  // service id, address without prefix
  std::vector<StackServiceRow> stack_services = {};
};

struct MeshRow {
  std::string task_id, service_id, address, node_id;
  uint32_t node_index = 0;
  bool serving = false;
  bool ipv6 = false;  // its published ports are served on IPv6, too
};

/// Every list in the order of its ids.
struct Assignments {
  uint64_t index = 0;
  std::vector<ClusterTask> tasks;
  std::vector<SecretObject> secrets, configs;
  std::vector<NetworkTable> networks;
  // Mesh: empty subnet when there is no ingress network.
  std::string mesh_subnet;
  std::vector<Node> mesh_nodes;  // with their addresses; specs left out
  std::vector<MeshRow> mesh_rows;
  std::vector<Service> mesh_services;                         // id, ports and ingress VIP only
  std::vector<std::pair<std::string, std::string>> managers;  // node id, address
  NodeRole role = NodeRole::kWorker;
  std::string ca_bundle;  // PEM; what the node trusts
};

std::string encode(const Assignments& assignments);
Result<Assignments> decode_assignments(const std::string& bytes);

/// A node's assignments as the messages of one session build them up.
class AssignmentView {
 public:
  explicit AssignmentView(std::string node_id) : node_id_(std::move(node_id)) {}
  /// After an error the view is of no use: only a new session, which begins with everything, helps.
  Result<> apply(const std::string& update);
  const Assignments& current() const { return current_; }
  /// How many times more seldom than usual both sides give signs of life.
  uint32_t heartbeat_factor() const { return heartbeat_factor_; }

 private:
  void drop_scope(const std::string& scope);
  Result<> apply_row(const std::string& scope, const std::string& key, const std::string& json);

  std::string node_id_;
  Assignments current_;
  uint32_t heartbeat_factor_ = 1;
};

}  // namespace panal
