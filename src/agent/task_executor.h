// Runs tasks on the real engine. It manages their containers, secrets, overlay networks and endpoint tables.
#pragma once
#include "agent/executor.h"
#include "agent/task_container.h"
#include "engine/containers/containers.h"
#include "engine/images/peers.h"
#include "network/neighbor_monitor.h"

namespace panal {

class TaskExecutor final : public Executor, public SwarmNetworking {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    Networks& networks;
    ImagePeers& images;
    NodeDescription description;
    std::string secrets_dir;  // On a memory-backed file system.
    IdMap ids;                // The mapping of userns-remap.
  };
  explicit TaskExecutor(Deps parts);

  void set_node(std::string node_id, std::string address, uint16_t port) override;
  Task<void> leave() override;

  Task<Result<std::string>> prepare(ClusterTask task) override;
  void cancel_prepare(const std::string& task_id) override;
  Task<Result<>> start(std::string container_id) override;
  Task<Result<Exit>> wait(std::string container_id, std::function<void(bool, int)> on_health) override;
  void interrupt() override;
  Task<Result<>> stop(std::string container_id) override;
  Task<Result<>> remove(std::string container_id) override;
  std::map<std::string, std::string> task_containers() override;
  Stage stage(const std::string& container_id) override;
  std::vector<PortConfig> host_ports(const std::string& container_id) override;
  Task<Result<>> apply_tables(const Assignments& assignments) override;
  Task<void> withdraw() override;
  bool serves_ipv6(const std::string& container_id) override;
  std::optional<TaskUsage> usage(const std::string& container_id) override;
  std::optional<uint64_t> request_count(const std::string& container_id) override;
  // Requests an address on an attachable network for a standalone container from the leader.
  Task<Result<ClusterAttachment>> attach(const Container& c, std::string network,
                                         const Endpoint& endpoint) override;
  void detach(const std::string& id) override;
  bool is_in_swarm() const override { return call_leader != nullptr; }
  std::optional<std::vector<std::string>> lookup_name(const std::string& network_id,
                                                      const NameQuery& query) const override;
  std::optional<std::string> lookup_address(const std::string& network_id,
                                            const std::string& address) const override;
  // Waits for the tables of the container's swarm networks, and installs their virtual IPs in its namespace.
  Task<Result<>> prepare_connectivity(const Container& c) override;
  AttachmentState attachment_state(const std::string& id) override;
  NodeDescription describe() override;

 private:
  Task<void> count_requests(std::string container_id);
  Task<void> disconnect_standalone();
  Task<void> stop_container(LivePtr live, std::shared_ptr<std::optional<Result<>>> done);
  Task<Result<std::string>> make_container(ClusterTask task);
  Task<Result<std::map<std::string, Endpoint>>> make_endpoints(const ClusterTask& task, HostConfig& host);
  Task<Result<>> ensure_networks(const ClusterTask& task);
  Task<Result<>> write_secrets(const ClusterTask& task, TaskContainer& container);
  Result<std::string> render_content(const SecretObject& object, const ClusterTask& task,
                                     const std::vector<std::string>& env) const;
  Task<Result<>> apply_network(NetworkTable table);
  Task<Result<>> apply_vips();
  Task<Result<>> apply_container_vips(std::string container_id);
  VipTable make_vip_table(const std::string& container_id) const;
  std::set<std::string> overlay_containers() const;
  bool is_in_tables(const Container& c) const;
  void record_local_endpoints(const NetworkTable& table);
  void set_assignments(Assignments next);
  Task<void> remove_idle_networks(const Assignments& a);
  Task<void> remove_idle_local_networks(const Assignments& a);
  Task<Result<>> ensure_local_network(const ClusterNetwork& network);
  Task<Result<>> apply_mesh(const Assignments& a);
  OverlayEncryption make_overlay_security(const NetworkTable& table) const;
  Task<Result<>> ensure_encryption(const std::string& network_id);
  Task<void> remove_encryption(const std::string& network_id);
  Task<void> remove_mesh();
  void start_neighbor_monitor();
  Task<void> watch_neighbors();
  Task<void> set_unreachable_nodes(std::set<std::string> unreachable);
  struct Neighbor {
    std::string id, data_address;
  };
  std::map<std::string, Neighbor> neighbors() const;
  struct Topology {
    std::map<std::string, Neighbor> nodes;  // By mesh address.
    std::set<std::string> serving;          // The IDs of the nodes with serving endpoints.
  };
  // Returns the serving endpoints on reachable nodes, or all serving endpoints if none is reachable.
  template <class Row, class Serves>
  std::vector<const Row*> reachable_endpoints(const std::vector<Row>& rows, Serves is_serving) const {
    std::vector<const Row*> reachable, unreachable;
    for (const auto& row : rows)
      if (is_serving(row))
        (unreachable_nodes_.contains(row.node_id) ? unreachable : reachable).push_back(&row);
    return reachable.empty() ? unreachable : reachable;
  }
  std::set<uint16_t> published_ports(const Container& c) const;
  bool is_accepting_connections(const Container& c, Duration waited) const;
  bool has_only_saved_tables() const { return assignments_.index == 0; }  // No manager has responded yet.
  bool has_attachment_on(const std::string& network_id) const;
  Task<Result<>> ensure_overlay(const ClusterNetwork& network);
  const NetworkTable* find_table(const std::string& network_id) const;
  void add_mesh_ports(const Assignments& a, MeshTable& table);
  Task<void> retry_mesh_ports();
  Task<void> create_egress_bridge();

  Deps deps_;
  std::string node_id_, address_;
  uint16_t port_ = kDataPort;
  Assignments assignments_;
  std::set<std::string> overlays_,
      preexisting_overlays_;  // The second set holds those that an earlier daemon created.
  std::map<std::string, OverlayEncryption> encryption_;  // The IPsec state in the kernel, by network.
  std::map<std::string, std::set<std::string>>
      local_endpoints_;                             // The local tasks in the applied table, by network.
  std::map<std::string, std::string> attachments_;  // The network by task; empty until the leader responds.
  std::set<std::string> attached_;                  // Containers that had an attachment at their last change.
  std::map<std::string, std::shared_ptr<CancelToken>> pulls_;  // By task.
  bool mesh_ready_ = false, mesh_preexisted_ = false, interrupted_ = false;
  std::pair<std::string, std::string> mesh_place_;  // The subnet and this node's address.
  std::set<std::string> unreachable_nodes_;         // By node ID.
  bool monitoring_ = false;
  struct RequestCounter {
    std::optional<uint64_t> count;
    bool is_refreshing = false;
  };
  std::map<std::string, RequestCounter> request_counters_;  // By container.
  uint64_t assignments_version_ = 0;
  AsyncMutex mutex_, vips_mutex_;
  Event tables_applied_;
  Scope scope_;
  Scope stops_;  // Containers in their stop grace period.
};

}  // namespace panal
