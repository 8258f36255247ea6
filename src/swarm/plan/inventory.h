// The Inventory tracks what is in use: network addresses, published ports, mesh indices and the reservations
// on each node. It is updated one object at a time, and the same objects always give the same inventory, in
// any order. It does no I/O.
#pragma once
#include <set>
#include <vector>

#include "model/cluster_state.h"
#include "network/ipv4.h"
#include "store/store.h"
#include "swarm/plan/number_pool.h"

namespace panal {

// The address space of one network.
struct NetworkAddresses {
  struct Pool {
    Cidr subnet, range;
  };
  std::vector<Pool> pools;    // one per subnet; empty while the network does not exist
  NumberPool held, reserved;  // `reserved` holds the gateway and auxiliary addresses
  // On the ingress network, a task reaches its node at x.y.z.1 of its own address, so those addresses are
  // never allocated.
  bool is_ingress = false;

  bool is_taken(Ip4 address) const { return held.is_taken(address) || reserved.is_taken(address); }
  // Returns the first free address after `after`, wrapping around at the end of the pool.
  std::optional<Ip4> next_free(const Pool& pool, Ip4 after) const;

 private:
  uint64_t next_free(uint64_t from, uint64_t end) const;
};

// The sum of what the tasks on a node have reserved.
struct Reservations {
  int64_t nano_cpus = 0, memory_bytes = 0;
  std::multiset<std::pair<std::string, uint32_t>> host_ports;  // protocol, number
  std::vector<GenericResource> generic;                        // sorted
  std::multiset<NamedDevice> devices;
  bool operator==(const Reservations&) const = default;
};
// Whether the task reserves CPU, memory, generic resources, devices or host ports.
bool reserves_resources(const ClusterTask& task);

class Inventory {
 public:
  Inventory() = default;
  // Builds the inventory of all objects in the store.
  explicit Inventory(const Store& store);

  // hold() marks everything that a node, service, task or network uses as taken. release() undoes that, and
  // must be given the same value of the object.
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
  // Returns the lowest free port in [first, last], or 0 if there is none.
  uint32_t lowest_free_port(const std::string& protocol, uint32_t first, uint32_t last) const;
  // Returns the ports that were allocated to the service, and those that its spec requests by number.
  static std::set<Port> ports_of(const Service& service);

  const NumberPool& mesh_indices() const { return mesh_indices_; }
  const Reservations& reservations_on(const std::string& node_id) const;
  // Counts the tasks that are assigned to the node and should run.
  size_t task_count_on(const std::string& node_id) const;
  // Like task_count_on(), but without the short-lived tasks of jobs. Rebalancing compares nodes by it.
  size_t service_task_count_on(const std::string& node_id) const;
  // The schedulable nodes with their task counts, least loaded first.
  const std::set<std::pair<size_t, std::string>>& nodes_by_load() const { return nodes_by_load_; }

  // These report whether an address or port was freed, or a node's reservations changed, since the last
  // checkpoint(). The allocator and the scheduler then retry the subjects that are waiting.
  bool has_freed_allocation();
  bool have_reservations_changed() const;
  void checkpoint();

 private:
  enum class Direction { kHold, kRelease };
  struct Load {
    Reservations reservations;
    size_t tasks = 0, job_tasks = 0;
    bool is_schedulable = false;
  };
  void track(const Node& node, Direction direction);
  void track(const Service& service, Direction direction);
  void track(const ClusterTask& task, Direction direction);
  void track(const ClusterNetwork& network, Direction direction);
  void track_address(const std::string& network_id, const std::string& address, Direction direction);
  void track_reservations(const ClusterTask& task, Direction direction);
  void erase_if_unused(const std::string& node_id);

  std::map<std::string, NetworkAddresses> addresses_;
  std::map<std::string, NumberPool> ports_;  // by protocol; a host port may have several holders
  NumberPool mesh_indices_;
  std::vector<std::string> ingress_network_ids_;  // the networks that the nodes' mesh addresses belong to
  std::map<std::string, Load> loads_;
  std::set<std::pair<size_t, std::string>> nodes_by_load_;

  std::vector<std::pair<std::string, Ip4>> released_addresses_;  // since checkpoint()
  std::vector<Port> released_ports_;
  // Holds only the nodes whose reservations were touched since checkpoint().
  std::map<std::string, Reservations> reservations_at_checkpoint_;
};

}  // namespace panal
