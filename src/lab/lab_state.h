// The stored state of a lab, and the paths and addresses that follow from it. Several commands may use one
// lab at the same time, so each change is made under a file lock and written atomically.
//
// A lab is a swarm on one machine whose nodes run in namespaces. lab/site.h defines its sites and its switch.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "base/result.h"
#include "lab/site.h"

namespace panal {

struct LabNode {
  int number = 0;
  std::string name;  // such as "node1"
  bool is_manager = false;
  std::string site = kLanSite;
  int init_pid = 0;  // the process that keeps the node's mount namespace alive
  int daemon_pid = 0;
  uint64_t init_start_time = 0;
  uint64_t daemon_start_time = 0;
  bool is_unfinished = false;    // an add or remove is in progress or was interrupted
  bool is_standalone = false;    // added without joining the swarm
  bool is_disconnected = false;  // by `lab cut`, until `lab heal`
  bool is_powered_off = false;   // by `lab kill`, until `lab start`

  // Commands accept a node's name or its number.
  bool is_named(const std::string& text) const { return text == name || text == std::to_string(number); }
};

class LabState {
 public:
  explicit LabState(std::string name);

  const std::string& name() const { return name_; }
  // The nodes as of the last load or change.
  const std::vector<LabNode>& nodes() const { return nodes_; }
  // Finds a node by its name or number.
  Result<LabNode> find(const std::string& name) const;

  // The built-in sites, followed by those with a router.
  const std::vector<LabSite>& sites() const { return sites_; }
  Result<LabSite> find_site(const std::string& name) const;
  LabSite site_of(const LabNode& node) const { return find_site(node.site).value_or(sites_.front()); }
  std::vector<std::string> node_names_at(const LabSite& site) const;
  // Returns the node's IPv4 address at its site.
  std::string address(const LabNode& node) const { return site_address(site_of(node), node.number); }

  const std::string& dir() const { return dir_; }
  std::string node_dir(const LabNode& node) const { return dir_ + "/" + node.name; }
  std::string socket_path(const LabNode& node) const { return node_dir(node) + "/docker.sock"; }
  std::string api_host(const LabNode& node) const { return "unix://" + socket_path(node); }
  std::string log_path(const LabNode& node) const { return node_dir(node) + "/log"; }
  // Whether an API address is the socket of one of this lab's nodes.
  bool owns_api_host(const std::string& host) const { return host.starts_with("unix://" + dir_ + "/"); }
  // Returns the path of one of the lab's network namespaces. `part` is "nodeN", "siteN" for a router, or
  // "switch".
  std::string netns_path(const std::string& part) const;
  // Returns the namespace from which a client reaches the site's nodes: its router, or else the switch.
  std::string client_netns_path(const LabSite& site) const;
  // Whether a path below lab_netns_dir() has the name of one of this lab's namespaces, even of a node or site
  // that is no longer stored.
  bool owns_netns(const std::string& path) const;

  // Reads the stored state. If the lab does not exist, it fails and leaves the node list empty.
  Result<> load();
  // Creates the state directory with these nodes.
  Result<> create(std::vector<LabNode> nodes);
  // Reloads the nodes under a lock, applies `change` and saves them.
  Result<> update_nodes(const std::function<void(std::vector<LabNode>&)>& change);
  // Applies `change` to the stored version of the node, so that the changes of other commands are kept, and
  // copies the result to `node`. It changes nothing if the node has been removed.
  Result<> update_node(LabNode& node, const std::function<void(LabNode&)>& change);
  // The caller of these two must hold the lock of lock_changes().
  Result<> add_site(const LabSite& site);
  Result<> remove_site(const std::string& name);
  // Fails if the directory has content but is not a lab, so that destroy() never removes foreign files.
  Result<> check_is_lab_dir() const;
  // Removes the state directory, including the data of all nodes.
  Result<> destroy();

  // Serializes the commands that add, remove or move nodes or sites, until the descriptor is closed.
  Result<Fd> lock_changes() const;
  // The caller must hold the lock.
  void remove_lock_file() const;

  // Records the current step of `up` or `down` for the web UI. It does nothing if the lab does not exist.
  Result<> publish_step(const std::string& step) const;
  Result<> clear_step() const;
  // Returns "nodes", "swarm", "images", "end" while `down` removes the lab, or "" if neither `up` nor `down`
  // is running.
  std::string current_step() const;

 private:
  Result<> save() const;
  Result<> load_sites();
  Result<> save_sites() const;

  std::string name_;
  std::string dir_;
  std::vector<LabNode> nodes_;
  std::vector<LabSite> sites_;
};

// Creates the file if necessary, and waits for flock(2) with this operation.
Result<Fd> lock_file(const std::string& path, int operation);

// Whether the node's daemon is running.
bool is_running(const LabNode& node);
// Whether the node is running and connected to the switch.
bool is_reachable(const LabNode& node);

}  // namespace panal
