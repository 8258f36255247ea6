// The nodes of the path simulator, and a stand-in for the control plane. Changes of the topology reach each
// running daemon after a random delay. Only public managers keep their advertised address up to date, as a
// host name would; all other nodes must be found by the protocol.
#pragma once
#include <memory>

#include "sim/paths/daemon.h"
#include "sim/timeline.h"

namespace panal::path_sim {

// Two node indexes, the lower one first.
using Pair = std::pair<int, int>;

class Swarm {
 public:
  struct Node {
    wireguard::Member member;
    std::string device_key;  // The key with which the node opens its device.
    bool is_member = true;
    bool is_powered = false;
    std::unique_ptr<Daemon> daemon;  // Null while it is stopped.
    TunnelPaths::Endpoints saved_endpoints;
  };

  Swarm(sim::Random random, bool verbose);
  ~Swarm();

  MonoTime now() const { return timeline_.now; }
  void run_for(Duration duration);
  void trace(const std::string& text) const;

  // Returns the new node's index. The node is powered off.
  int add_node(int site);
  // Powers the host on if it is off.
  void start_daemon(int index);
  void stop_daemon(int index);
  void power_off(int index);
  void move(int index, int site);
  // Makes the node use `key` at once. The others learn it with the next publish().
  void switch_key(int index, const std::string& key);
  // Sends the members, the relay and the encrypted network to all daemons.
  void publish();

  // Returns the members whose hosts are powered on.
  std::vector<int> live_nodes() const;
  bool is_manager(int index) const { return nodes.at(index).member.is_manager; }
  bool is_small() const;
  // Returns true if the nodes must have a path: in a large swarm, workers need one only for their traffic.
  bool needs_path(Pair pair) const;
  Device& device(int index) { return devices_.at(index); }
  Internet& internet() { return internet_; }
  Loop& loop() { return loop_; }

  std::map<int, Node> nodes;
  int relay = 0;
  std::set<int> encrypted_members;
  std::set<Pair> traffic;  // Both nodes report it every second.

 private:
  wireguard::Topology topology_of(int index) const;
  void report_address(int index);
  void every_second();
  void announce_on_lan(int index);

  sim::Random random_;
  bool verbose_;
  const Duration wall_offset_{};
  sim::Timeline timeline_;
  sim::SimLoop loop_;
  Internet internet_;
  std::map<int, Device> devices_;
  std::vector<std::unique_ptr<Daemon>> killed_daemons_;
};

}  // namespace panal::path_sim
