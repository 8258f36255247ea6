// A lab is a swarm of several nodes on one machine. Each node is a panald in its own network and mount
// namespaces, attached to an isolated bridge; the host's network namespace is never changed. The state is
// stored in a directory, so any later command can find the nodes or clean up after one that was killed.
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
  std::string name;  // such as "node1"
  bool is_manager = false;
  int holder_pid = 0, daemon_pid = 0;  // the holder keeps the node's mount namespace alive
  uint64_t holder_start_time = 0, daemon_start_time = 0;
  bool is_unfinished = false;    // an add or remove is in progress or was interrupted
  bool is_standalone = false;    // added without joining the swarm
  bool is_disconnected = false;  // its switch port is down
};

// The progress of `up` or `down`. The record is stale if its process no longer exists.
struct LabProgress {
  std::string name;  // "nodes", "swarm", "images" or "end"
  int pid = 0;
  uint64_t pid_start_time = 0;
};

struct NodeOptions {
  bool is_manager = false;
  bool is_standalone = false;  // do not join the swarm
};

class Lab {
 public:
  static constexpr size_t kMaxNodes = 60;

  Lab(std::string name, std::string bin_dir);

  // Reads the stored state. If the lab does not exist, it fails and leaves the node list empty.
  Result<> load();
  Result<> up(int managers, int workers);
  Result<> down();
  // Returns the name of the new node.
  Result<std::string> add(const NodeOptions& options);
  Result<> remove(const std::string& node);
  Result<> start(const std::string& node);
  Result<> stop(const std::string& node, int signal);
  Result<> set_link(const std::string& node, bool up);
  // Runs a command on a node and returns its exit status. The name "switch" selects the bridge's namespace,
  // from which published ports are reached as by an external client.
  Result<int> exec(const std::string& node, const std::vector<std::string>& args);
  // Runs the user's shell on a node, with the node's name as the prompt.
  Result<int> shell(const std::string& node);

  const std::string& name() const { return name_; }
  // Returns the path of the `panal` executable.
  std::string program() const { return bin_dir_ + "/panal"; }
  const std::vector<LabNode>& nodes() const { return nodes_; }
  bool is_running(const LabNode& node) const;
  // Returns a node that is running and connected, preferably a manager.
  std::optional<LabNode> find_reachable_node() const;
  // Returns the current step of up() or down(), or "" if neither is running.
  std::string current_step() const;
  std::string dir() const { return dir_; }
  std::string socket_path(const LabNode& node) const { return dir_ + "/" + node.name + "/docker.sock"; }
  std::string log_path(const LabNode& node) const { return dir_ + "/" + node.name + "/log"; }
  std::string address(const LabNode& node) const { return "10.88.0." + std::to_string(node.number); }
  // Returns the path of the network namespace of a node or of the "switch".
  std::string netns_path(const std::string& part) const;
  Result<LabNode> find(const std::string& name) const;

 private:
  std::string netns_name(const std::string& part) const { return "panal-" + name_ + "-" + part; }
  // Stored state (lab.cc).
  Result<Fd> lock_changes();
  void unlock_changes();
  Result<> save();
  Result<> update_nodes(const std::function<void(std::vector<LabNode>&)>& change);
  Result<> save_node(const LabNode& node);
  Result<> publish_step(const std::string& name);
  Result<> destroy();
  // Namespaces and processes (machine.cc).
  Result<> create_switch();
  Result<> create_node(LabNode& node);
  Result<> spawn_holder(LabNode& node);
  Result<> spawn_daemon(LabNode& node);
  Result<> wait_ready(const LabNode& node);
  void kill_containers(const LabNode& node);
  Result<> destroy_node(const LabNode& node);
  // Swarm membership (membership.cc).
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
