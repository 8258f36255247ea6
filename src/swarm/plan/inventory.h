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
struct Addresses {
  struct Room {
    Cidr subnet, range;
  };
  std::vector<Room> rooms;  // one for each of its subnets; none while the network is not there
  Numbers held, reserved;   // reserved: by the network itself
  bool mesh = false;        // in the ingress network each task sees its node at x.y.z.1 of its address

  bool taken(Ip4 address) const { return held.taken(address) || reserved.taken(address); }
  /// The next free one after this, round the room.
  std::optional<Ip4> next_free(const Room& room, Ip4 after) const;

 private:
  uint64_t next_free(uint64_t from, uint64_t end) const;
};

/// What a node's tasks take of it.
struct Needs {
  int64_t nano_cpus = 0, memory_bytes = 0;
  std::multiset<std::pair<std::string, uint32_t>> host_ports;  // protocol, number
  std::vector<GenericResource> generic;                        // in order
  bool operator==(const Needs&) const = default;
};
/// May a node be too full for the task?
bool takes_resources(const ClusterTask& task);
/// It stands on its node, or is on its way to it.
inline bool is_placed(const ClusterTask& t) {
  return t.status.state >= TaskState::kAssigned && !terminal(t.status.state);
}

class Inventory {
 public:
  Inventory() = default;
  /// Everything that is in the store.
  explicit Inventory(const Store& store);

  template <class T>
  void hold(const T& object) {
    note(object, Way::kHold);
  }
  template <class T>
  void release(const T& object) {
    note(object, Way::kRelease);
  }

  const Addresses* addresses(const std::string& network_id) const;
  void take_address(const std::string& network_id, Ip4 address);
  void give_back_address(const std::string& network_id, Ip4 address);

  using Port = std::pair<std::string, uint32_t>;  // protocol, number
  bool port_taken(const Port& port) const;
  void take_port(const Port& port) { ports_[port.first].take(port.second); }
  void give_back_port(const Port& port);
  /// The lowest free one of [first, last]; 0 where there is none.
  uint32_t lowest_port(const std::string& protocol, uint32_t first, uint32_t last) const;
  /// What the service has been given, and what it asks for by number.
  static std::set<Port> ports_of(const Service& service);

  const Numbers& mesh_indices() const { return mesh_indices_; }
  const Needs& needs_on(const std::string& node_id) const;
  size_t tasks_on(const std::string& node_id) const;
  /// Without those of jobs, which come and go.
  size_t lasting_on(const std::string& node_id) const;
  /// The nodes that take tasks, those with the fewest first.
  const std::set<std::pair<size_t, std::string>>& by_load() const { return by_load_; }

  /// Since rest(): is an address or port free that was taken? Have the needs on some node changed?
  bool has_room_again();
  bool needs_changed() const;
  void rest();

 private:
  enum class Way { kHold, kRelease };
  struct Load {
    Needs needs;
    size_t tasks = 0, of_jobs = 0;
    bool open = false;  // the node takes tasks
  };
  void note(const Node& node, Way way);
  void note(const Service& service, Way way);
  void note(const ClusterTask& task, Way way);
  void note(const ClusterNetwork& network, Way way);
  void note_address(const std::string& network_id, const std::string& address, Way way);
  void note_needs(const ClusterTask& task, Way way);
  void forget_empty(const std::string& node_id);

  std::map<std::string, Addresses> addresses_;
  std::map<std::string, Numbers> ports_;  // by protocol; a port of nodes may have several holders
  Numbers mesh_indices_;
  std::vector<std::string> ingress_;  // the networks that nodes' mesh addresses are of
  std::map<std::string, Load> loads_;
  std::set<std::pair<size_t, std::string>> by_load_;

  std::vector<std::pair<std::string, Ip4>> left_addresses_;  // since rest()
  std::vector<Port> left_ports_;
  std::map<std::string, Needs> needs_before_;  // of nodes where they were touched since rest()
};

}  // namespace panal
