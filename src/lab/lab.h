// Creates and removes a lab, its nodes and its sites. Each node is stored before it is created, so any later
// command can clean up after one that was killed.
#pragma once
#include "lab/lab_state.h"
#include "lab/machines.h"
#include "lab/membership.h"

namespace panal {

struct NodeOptions {
  bool is_manager = false;
  bool is_standalone = false;  // do not join the swarm
  std::string site = kLanSite;
};

struct LabOptions {
  struct Placement {
    std::string site;  // A site that is not built in is created, with a plain NAT.
    std::string node;  // its name or number
  };
  int managers = 0;
  int workers = 0;
  std::string transport;  // empty for the daemon's default
  std::vector<Placement> placements;
};

class Lab {
 public:
  static constexpr size_t kMaxNodes = 60;
  static constexpr int kMaxRouters = 20;

  // `bin_dir` contains the Panal executables.
  Lab(LabState& state, const std::string& bin_dir)
      : state_(state), network_(state), machines_(state, bin_dir), swarm_(state) {}

  // Creates the nodes, forms a swarm and loads the demo images. It first deletes an existing lab of this
  // name, with its data, and fails instead if one of its daemons is running. A later failure removes
  // everything again.
  Result<> up(const LabOptions& options);
  Result<> down();
  // Returns the name of the new node.
  Result<std::string> add(const NodeOptions& options);
  Result<> remove(const std::string& name);
  Result<> start(const std::string& name);
  // Sends `signal` to the node's daemon, and kills the daemon if it has not exited after 2 seconds. Passing
  // SIGKILL simulates a power loss, which also kills the node's containers and takes its link down.
  Result<> stop(const std::string& name, int signal);
  Result<> set_link(const std::string& name, LinkState link);

  // Assigns the site's number, and creates its router.
  Result<> add_site(LabSite site);
  // The site must have no nodes.
  Result<> remove_site(const std::string& name);
  // Moves a running or stopped node to a site, where it gets a new address.
  Result<> move(const std::string& name, const std::string& site);

 private:
  // Locks and reloads the lab, and fails if its network no longer exists.
  Result<Fd> begin_change();
  // Carries out `up` for the stored nodes: it creates the network and the machines, forms the swarm and loads
  // the demo images. It publishes each step for the web UI.
  Result<> create_nodes(const LabOptions& options);
  Result<> create_site(LabSite site);
  // Starts a node that add() has stored, and clears its `is_unfinished`. The node joins the swarm, unless it
  // is standalone or the lab has no swarm.
  Result<> create_added_node(LabNode& node);
  // Destroys the node's machine, and removes the node from the swarm and from the stored state. The caller
  // must demote it first.
  Result<> delete_node(const LabNode& node);
  // Removes the whole lab, or what an earlier one has left. The caller must hold the lock for changes.
  Result<> destroy();

  LabState& state_;
  LabNetwork network_;
  LabMachines machines_;
  LabSwarm swarm_;
};

}  // namespace panal
