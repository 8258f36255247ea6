// Tasks on the real engine: containers, overlay networks, endpoint tables, secrets.
#pragma once
#include "agent/executor.h"
#include "agent/task_container.h"
#include "engine/containers/containers.h"
#include "engine/images/peers.h"
#include "network/neighbor_monitor.h"

namespace panal {

class TaskExecutor final : public Executor {
 public:
  struct Parts {
    Loop& loop;
    Containers& containers;
    Networks& networks;
    ImagePeers& images;
    NodeDescription description;
    std::string secrets_dir;  // on a memory-backed file system
    IdMap ids;                // userns-remap
  };
  explicit TaskExecutor(Parts parts);

  void set_node(std::string node_id, std::string address, uint16_t port) override;
  Task<void> leave() override;

  Task<Result<std::string>> prepare(ClusterTask task) override;
  void give_up(const std::string& task_id) override;
  Task<Result<>> start(std::string container_id) override;
  Task<Result<Exit>> wait(std::string container_id, std::function<void(bool, int)> on_health) override;
  void interrupt() override;
  Task<Result<>> stop(std::string container_id) override;
  Task<Result<>> remove(std::string container_id) override;
  std::map<std::string, std::string> existing() override;
  Stage stage(const std::string& container_id) override;
  std::vector<PortConfig> host_ports(const std::string& container_id) override;
  Task<Result<>> program(const Assignments& assignments) override;
  Task<void> retire() override;
  bool serves_ipv6(const std::string& container_id) override;
  std::optional<TaskUsage> usage(const std::string& container_id) override;
  std::optional<uint64_t> requests(const std::string& container_id) override;
  /// A place on an attachable network for a plain container, from the leader.
  Task<Result<Networks::ClusterPlace>> attach(const Container& c, std::string network, const Endpoint& wish);
  void detach(const std::string& id);
  /// All that a container on networks of the cluster may look for is in its namespace.
  Task<Result<>> reach(const Container& c);
  Attachment attachment(const std::string& id) override;
  NodeDescription describe() override;

 private:
  Task<void> count_requests(std::string container_id);
  Task<void> disconnect_plain();
  Task<void> stop_container(LivePtr live, std::shared_ptr<std::optional<Result<>>> done);
  Task<Result<std::string>> make_container(ClusterTask task);
  Task<Result<std::map<std::string, Endpoint>>> place_in_networks(const ClusterTask& task, HostConfig& host);
  Task<Result<>> ensure_networks(const ClusterTask& task);
  Task<Result<>> write_secrets(const ClusterTask& task, TaskContainer& container);
  Result<std::string> content_of(const SecretObject& object, const ClusterTask& task,
                                 const std::vector<std::string>& env) const;
  Task<Result<>> program_network(NetworkTable table);
  Task<Result<>> program_vips();
  Task<Result<>> program_vips_of(std::string container_id);
  VipTable vips_of(const std::string& container_id) const;
  std::set<std::string> on_overlays() const;
  bool tables_name(const Container& c) const;
  void note_named(const NetworkTable& table);
  void take(Assignments next);
  Task<void> remove_idle_networks(const Assignments& a);
  Task<void> remove_idle_own(const Assignments& a);
  Task<Result<>> ensure_own(const ClusterNetwork& network);
  Task<Result<>> program_mesh(const Assignments& a);
  OverlaySecurity security_of(const NetworkTable& table) const;
  Task<Result<>> secure(const std::string& network_id);
  Task<void> forget_security(const std::string& network_id);
  Task<void> leave_mesh();
  void begin_to_watch();
  Task<void> watch_neighbours();
  Task<void> avoid(std::set<std::string> silent);
  struct Neighbour {
    std::string id, data_address;
  };
  std::map<std::string, Neighbour> neighbours() const;
  struct Around {
    std::map<std::string, Neighbour> nodes;  // by address
    std::set<std::string> serving;           // of these: ids
  };
  /// Of endpoints that serve: those on nodes that answer, or all where none does.
  template <class Row, class Serves>
  std::vector<const Row*> within_reach(const std::vector<Row>& rows, Serves serves) const {
    std::vector<const Row*> near, far;
    for (const auto& row : rows)
      if (serves(row)) (silent_.contains(row.node_id) ? far : near).push_back(&row);
    return near.empty() ? far : near;
  }
  std::set<uint16_t> published_ports(const Container& c) const;
  bool takes_connections(const Container& c, Duration waited) const;
  bool remembers_only() const { return now_.index == 0; }  // no manager has said anything yet
  bool holds_network(const std::string& network_id) const;
  Task<Result<>> ensure_overlay(const ClusterNetwork& network);
  const NetworkTable* table_of(const std::string& network_id) const;
  void add_mesh_ports(const Assignments& a, MeshTable& table);
  Task<void> retry_mesh_ports();
  Task<void> create_egress_bridge();

  Parts parts_;
  std::string node_id_, address_;
  uint16_t port_ = kDataPort;
  Assignments now_;
  std::set<std::string> overlays_, found_;          // found: as an earlier life of the daemon left them
  std::map<std::string, OverlaySecurity> secured_;  // encrypted networks, as the kernel has them
  std::map<std::string, std::set<std::string>>
      named_;  // network id -> tasks of this node in its table, as the kernel has it
  std::map<std::string, std::string>
      attachments_;                 // of this process: task id -> network id, empty until the leader answers
  std::set<std::string> attached_;  // containers with attachments, as of their last change
  std::map<std::string, std::shared_ptr<Halt>> fetching_;  // images, by task
  bool mesh_ready_ = false, mesh_found_ = false, interrupted_ = false;
  std::pair<std::string, std::string> mesh_place_;  // subnet and own address, while it is ready
  std::set<std::string> silent_;                    // nodes that do not answer: their ids
  bool watching_ = false;
  struct Requests {
    std::optional<uint64_t> answered;
    bool asked = false;  // the kernel, just now
  };
  std::map<std::string, Requests> requests_;  // by container, of those that are counted
  uint64_t taken_ = 0;                        // how often now_ was exchanged
  AsyncMutex mutex_, vips_;
  Event programmed_;
  Scope scope_;
  Scope stops_;  // containers in their grace period
};

}  // namespace panal
