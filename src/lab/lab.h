// The playground: several nodes on this machine, each a panald in network and mount namespaces of its own, on
// a switch that has no way out. State stands in a folder, so that any later call finds the nodes, and a call
// after a kill -9 of an earlier one cleans up first. Nothing of the machine's own network namespace is
// touched.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "base/result.h"

namespace panal {

struct LabNode {
  int number = 0;
  std::string name;  // "node1"
  bool is_manager = false;
  int holder_pid = 0, daemon_pid = 0;  // pids: keeper of the mount namespace, panald
  uint64_t holder_start_time = 0, daemon_start_time = 0;
  bool is_unfinished = false;    // is being added or removed, or was when that was killed
  bool is_standalone = false;    // was added without joining the swarm
  bool is_disconnected = false;  // its network cable is pulled
};

/// What a command that takes its time is doing. Left behind by one that was killed: `process` is gone.
struct LabProgress {
  std::string name;  // "nodes", "swarm", "images", "end"
  int pid = 0;
  uint64_t pid_start_time = 0;
};

struct NodeOptions {
  bool is_manager = false;
  bool is_standalone = false;  // for who wants to join it by hand
};

class Lab {
 public:
  static constexpr size_t kMaxNodes = 60;

  Lab(std::string name, std::string bin_dir);

  /// Reads what there is now. Without a playground there are no nodes, and it is an error.
  Result<> load();
  Result<> up(int managers, int workers);
  Result<> down();
  /// Its name.
  Result<std::string> add(const NodeOptions& options);
  Result<> remove(const std::string& node);
  Result<> start(const std::string& node);
  Result<> stop(const std::string& node, int signal);
  Result<> set_link(const std::string& node, bool up);
  /// Runs a program inside a node ("switch": on the switch, as a client of the published ports would); its
  /// exit status.
  Result<int> exec(const std::string& node, const std::vector<std::string>& args);
  /// The user's shell there, whose prompt has the node's name.
  Result<int> shell(const std::string& node);

  const std::string& name() const { return name_; }
  /// This command line itself.
  std::string program() const { return bin_dir_ + "/panal"; }
  const std::vector<LabNode>& nodes() const { return nodes_; }
  bool is_running(const LabNode& node) const;
  /// One that runs and can be reached: a manager, if there is one.
  std::optional<LabNode> find_reachable_node() const;
  /// What up() or down() is at now; empty: neither runs.
  std::string current_step() const;
  std::string dir() const { return dir_; }
  std::string socket_path(const LabNode& node) const { return dir_ + "/" + node.name + "/docker.sock"; }
  std::string log_path(const LabNode& node) const { return dir_ + "/" + node.name + "/log"; }
  std::string address(const LabNode& node) const { return "10.88.0." + std::to_string(node.number); }
  /// The file of the network namespace of a node, or of the "switch".
  std::string netns_path(const std::string& part) const;
  Result<LabNode> find(const std::string& name) const;

 private:
  std::string netns_name(const std::string& part) const { return "panal-" + name_ + "-" + part; }
  // ---- state (lab.cc)
  Result<Fd> lock_changes();
  void unlock_changes();
  Result<> save();
  Result<> update_nodes(const std::function<void(std::vector<LabNode>&)>& change);
  Result<> save_node(const LabNode& node);
  Result<> publish_step(const std::string& name);
  Result<> destroy();
  // ---- machines (machine.cc)
  Result<> create_switch();
  Result<> create_node(LabNode& node);
  Result<> spawn_holder(LabNode& node);
  Result<> spawn_daemon(LabNode& node);
  Result<> wait_ready(const LabNode& node);
  void kill_containers(const LabNode& node);
  Result<> destroy_node(const LabNode& node);
  // ---- who belongs to it (members.cc)
  Result<> init_swarm();
  Result<> join(const LabNode& node, const LabNode& manager);
  std::optional<LabNode> find_other_manager(const LabNode& node) const;
  bool has_other_swarm_member(const LabNode& node) const;
  Result<> demote(const LabNode& node);
  Result<> delete_node(const LabNode& node);

  bool owns_namespace(const std::string& file) const;
  Result<> remove_state_dir();

  std::string name_, bin_dir_, dir_;
  std::vector<LabNode> nodes_;
};

}  // namespace panal
