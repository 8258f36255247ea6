// Keeps this node's overlay networks, routing mesh and virtual IPs in line with the latest assignments. One
// mutex serializes these changes, except in prepare_connectivity(), which relies on `vips_mutex_` and on
// the mutex of ContainerMtus.
#pragma once
#include "agent/container_mtus.h"
#include "agent/ingress_mesh.h"
#include "agent/overlay_networks.h"

namespace panal {

class ClusterNetworks {
 public:
  ClusterNetworks(Loop& loop, Containers& containers, Networks& networks, InterfaceMtus& interfaces,
                  PacketFilters& filters, NodeTables& tables);

  // apply_tables() calls this when the new tables are readable, before it routes connections by them.
  // ReachabilityMonitor uses it to keep connections away from nodes that have not responded to a probe yet.
  std::function<Task<void>()> before_routing;
  // Passes the tables to the HTTP ingress. It is called whenever the endpoints or the unreachable nodes may
  // have changed, but only after the overlays are set up.
  std::function<void()> on_endpoints_changed = [] {};

  // Set while the agent stops. No call then waits for tables that have not arrived.
  void set_interrupted(bool interrupted);

  // A failure on one network does not keep the others from being updated. Returns the first error.
  Task<Result<>> apply_tables(const Assignments& assignments);
  // Routes connections away from the nodes that are now unreachable. A service whose serving tasks are all on
  // such nodes keeps them.
  Task<void> reroute();
  // Fits the mesh and the containers to the current MTUs of the device and of the paths.
  Task<void> apply_mtus();
  // Publishes the ports that were in use on the host and have become free.
  Task<void> retry_mesh_ports();
  // The tables that drop a network can arrive while a container is still connected to it. Such a network is
  // abandoned once that container has left.
  bool has_abandoned_networks() const;
  Task<void> remove_abandoned_networks();
  Task<void> remove_all();

  // Waits until this process has any tables, saved or current, but only during its first seconds.
  Task<void> wait_for_first_tables();
  // Waits for the task's tables, secrets and configs, and creates its networks. After the timeout, only a
  // missing network is an error.
  Task<Result<>> prepare_task(const ClusterTask& task);
  // Creates the network for a standalone container, and keeps it until release_attachment().
  Task<Result<>> prepare_attachment(std::string attachment_id, ClusterNetwork network);
  void release_attachment(const std::string& attachment_id) { overlays_.unpin(attachment_id); }
  // Waits for the tables of a starting container's networks, and sets its MTUs and virtual IPs. If the tables
  // do not arrive in time, it logs a warning and uses those that it has.
  Task<Result<>> prepare_connectivity(const Container& container);
  // For is_accepting_connections(), which waits for such a task to listen even if it publishes no port.
  bool is_on_overlay(const Container& container) const;

 private:
  void replace_assignments(Assignments next);
  Task<void> remove_idle_networks(const Assignments& assigned);
  Task<Result<>> apply_all_vips();
  Task<Result<>> apply_vips(std::string container_id);
  std::set<std::string> overlay_containers() const;
  VipTable make_vip_table(const std::string& container_id) const;
  bool is_in_tables(const Container& container) const;

  Loop& loop_;
  Networks& networks_;
  NodeTables& tables_;
  const MonoTime started_at_ = loop_.now();
  OverlayNetworks overlays_;
  IngressMesh mesh_;
  ContainerMtus mtus_;
  // The local tasks in the table that was last applied, by network. A starting container waits until it is
  // listed here.
  std::map<std::string, std::set<std::string>> local_endpoints_;
  bool interrupted_ = false;
  AsyncMutex mutex_;
  // Each update of virtual IPs reads the newest tables under it, so a stale one is never applied last.
  AsyncMutex vips_mutex_;
};

}  // namespace panal
