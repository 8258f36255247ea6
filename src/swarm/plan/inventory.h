// What is taken: addresses of networks, published ports, places in the mesh, and what each node's tasks need
// of it. Holds and releases objects one by one; the same objects give the same inventory, in whatever order
// they came. Pure.
#pragma once
#include <set>
#include <vector>

#include "network/address.h"
#include "store/store.h"
#include "swarm/plan/number_pool.h"

namespace panal {

/// The addresses of one network.
struct NetworkAddresses {
  struct Pool {
    Cidr subnet, range;
  };
  std::vector<Pool> pools;    // one for each of its subnets; none while the network is not there
  NumberPool held, reserved;  // reserved: by the network itself
  bool is_ingress = false;    // in the ingress network each task sees its node at x.y.z.1 of its address

  bool is_taken(Ip4 address) const { return held.is_taken(address) || reserved.is_taken(address); }
  /// The next free one after this, round the room.
  std::optional<Ip4> next_free(const Pool& pool, Ip4 after) const;

 private:
  uint64_t next_free(uint64_t from, uint64_t end) const;
};

/// What a node's tasks take of it.
struct Reservations {
  int64_t nano_cpus = 0, memory_bytes = 0;
  std::multiset<std::pair<std::string, uint32_t>> host_ports;  // protocol, number
  std::vector<GenericResource> generic;                        // in order
  bool operator==(const Reservations&) const = default;
};
/// May a node be too full for the task?
bool reserves_resources(const ClusterTask& task);
/// It stands on its node, or is on its way to it.
inline bool is_placed(const ClusterTask& task) {
  return task.status.state >= TaskState::kAssigned && !is_terminal(task.status.state);
}

class Inventory {
 public:
  Inventory() = default;
  /// Everything that is in the store.
  explicit Inventory(const Store& store);

  template <class T>
  void hold(const T& object) {
    track(object, Direction::kHold);
  }
  template <class T>
  void release(const T& object) {
    track(object, Direction::kRelease);
  }

  const NetworkAddresses* addresses(const std::string& network_id) const;
  void acquire_address(const std::string& network_id, Ip4 address);
  void release_address(const std::string& network_id, Ip4 address);

  using Port = std::pair<std::string, uint32_t>;  // protocol, number
  bool is_port_taken(const Port& port) const;
  void acquire_port(const Port& port) { ports_[port.first].acquire(port.second); }
  void release_port(const Port& port);
  /// The lowest free one of [first, last]; 0 where there is none.
  uint32_t lowest_free_port(const std::string& protocol, uint32_t first, uint32_t last) const;
  /// What the service has been given, and what it asks for by number.
  static std::set<Port> ports_of(const Service& service);

  const NumberPool& mesh_indices() const { return mesh_indices_; }
  const Reservations& reservations_on(const std::string& node_id) const;
  size_t task_count_on(const std::string& node_id) const;
  /// Without those of jobs, which come and go.
  size_t service_task_count_on(const std::string& node_id) const;
  /// The nodes that take tasks, those with the fewest first.
  const std::set<std::pair<size_t, std::string>>& nodes_by_load() const { return nodes_by_load_; }

  /// Since rest(): is an address or port free that was taken? Have the needs on some node changed?
  bool has_freed_allocation();
  bool have_reservations_changed() const;
  void checkpoint();

 private:
  enum class Direction { kHold, kRelease };
  struct Load {
    Reservations reservations;
    size_t tasks = 0, job_tasks = 0;
    bool is_schedulable = false;  // the node takes tasks
  };
  void track(const Node& node, Direction direction);
  void track(const Service& service, Direction direction);
  void track(const ClusterTask& task, Direction direction);
  void track(const ClusterNetwork& network, Direction direction);
  void track_address(const std::string& network_id, const std::string& address, Direction direction);
  void track_reservations(const ClusterTask& task, Direction direction);
  void erase_if_unused(const std::string& node_id);

  std::map<std::string, NetworkAddresses> addresses_;
  std::map<std::string, NumberPool> ports_;  // by protocol; a port of nodes may have several holders
  NumberPool mesh_indices_;
  std::vector<std::string> ingress_network_ids_;  // the networks that nodes' mesh addresses are of
  std::map<std::string, Load> loads_;
  std::set<std::pair<size_t, std::string>> nodes_by_load_;

  std::vector<std::pair<std::string, Ip4>> released_addresses_;  // since rest()
  std::vector<Port> released_ports_;
  std::map<std::string, Reservations>
      reservations_at_checkpoint_;  // of nodes where they were touched since rest()
};

}  // namespace panal
