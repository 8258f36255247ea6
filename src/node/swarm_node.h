// This node's life cycle in a swarm: init, join, restart, unlock and leave. SwarmNode owns the agent and the
// components of this directory and of ca/, and is the API's only entry point to them. It runs on the event
// loop thread.
//
// Its directory, swarm/ in the data root, holds the files of NodeIdentity, tables.json (SavedTables), raft/,
// the files of TransportReconciler and the vault's keys.
//
// The assignments are what the leader sends to the agent. Their network part is called the tables. The
// tunnel is the swarm's optional WireGuard transport. The identity is locked while autolock waits for the
// unlock key.
#pragma once
#include <functional>

#include "agent/agent.h"
#include "base/signal.h"
#include "ca/root_rotation.h"
#include "node/address_tracker.h"
#include "node/autolock.h"
#include "node/bootstrap.h"
#include "node/image_authorizer.h"
#include "node/join_server.h"
#include "node/joiner.h"
#include "node/manager_announcer.h"
#include "node/prefetch_server.h"
#include "node/role_manager.h"
#include "node/saved_tables.h"
#include "node/tunnel_lan_search.h"

namespace panal {

class SwarmNode {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    Crypto& crypto;
    HttpClient& http;  // For external CAs.
    Executor& executor;
    ImagePeers* images;  // Null if this node cannot share images.
    std::shared_ptr<DurableFiles> files;
    HostNetwork& network;
    std::function<std::shared_ptr<raft::Disk>(const std::string& dir, Vault& vault)> open_disk;
    std::function<std::unique_ptr<raft::Core>(const raft::Settings&)> make_core;
    std::string dir;
    std::unique_ptr<Vault> vault;                             // Encrypts the files in `dir`.
    Tunnel* tunnel = nullptr;                                 // Null if this node cannot use WireGuard.
    TransportKind default_transport = TransportKind::kPlain;  // For a new swarm, if the request names none.
    NodeVolumes* volumes = nullptr;                           // Null if this node has no cluster volumes.
    raft::Retention retention{};
    size_t heartbeat_scale_nodes = 60;  // The heartbeat interval grows by one step for each this many nodes.
  };
  explicit SwarmNode(Deps deps);
  ~SwarmNode();

  // Resumes the saved membership when the daemon starts.
  Task<Result<>> resume();
  // Both return this node's ID. `snapshot` is the result of Store::snapshot().
  Task<Result<std::string>> init(InitOptions options);
  Task<Result<std::string>> restore(InitOptions options, std::string snapshot);
  // If no manager responds in time, this fails and the attempt continues in the background.
  Task<Result<>> join(JoinOptions options);
  Task<Result<>> leave(bool force);
  // Takes the key that `docker swarm unlock-key` prints.
  Task<Result<>> unlock(std::string key);
  // Changes this node's own addresses. Empty options keep their values.
  Task<Result<>> update_addresses(AddressOptions options);
  // Saves another address at which this node looks for a manager, and tries it. Returns a warning if no
  // manager responds there, or else an empty string. That is no error, because a router may forward its
  // public address only for other networks.
  Task<Result<std::string>> add_manager_address(std::string option);
  // Extends the leases of cluster volumes, so that no task is paused while the daemon restarts. Call it
  // before shutdown(). It returns within a few seconds.
  Task<void> prepare_restart();
  // Stops the agent and the background work. The containers keep running.
  void shutdown();
  // Waits after shutdown() until all coroutines have finished. A process that exits does not need to call it.
  Task<void> wait_stopped();

  // Returns true if the node is a member of a swarm, whatever its availability or connection state.
  bool is_active() const { return identity_.is_member(); }
  const std::string& node_id() const { return identity_.membership().node_id; }
  const std::string& cluster_id() const { return identity_.membership().cluster_id; }
  const std::string& address() const { return identity_.membership().address; }
  const AddressSources& address_sources() const { return identity_.membership().sources; }
  uint16_t data_port() const { return identity_.membership().data_port; }
  uint64_t raft_id() const { return identity_.membership().raft_id; }
  NodeRole role() const { return identity_.membership().role; }
  // Returns the node ID and address of each known manager, which may include this node.
  std::vector<std::pair<std::string, std::string>> remote_managers() const {
    return identity_.membership().managers;
  }
  // The state of a node that is not a member: "inactive", "pending" during a join, or "error" after a
  // background join has failed.
  std::string joining_state() const;
  const std::string& joining_error() const { return joiner_.error(); }
  // Returns the error for every swarm request while the node is locked.
  std::optional<Error> lock_error() const;
  // Returns true if the agent has a session with the leader.
  bool is_connected() const { return agent_ && agent_->is_connected(); }
  // Returns why other nodes cannot reach this one, or an empty string.
  const std::string& address_error() const { return addresses_.error(); }
  // Returns the last error of the agent's connection to the managers, for /info and `panal doctor`.
  std::string agent_error() const { return agent_ ? agent_->last_error() : ""; }

  // Returns null on a worker and outside a swarm, and not_manager_error() then says why.
  const ManagerPtr& manager() const { return host_.manager(); }
  Error not_manager_error() const { return host_.not_manager_error(); }
  // Returns an empty string unless this node is a manager.
  std::string join_token(NodeRole role) const;
  // The node must be a manager for these four. issuer() returns the subject and public key of the swarm's CA
  // certificate. CaServer describes the last two.
  RotationStatus rotation_status() const { return panal::rotation_status(manager()->store(), deps_.crypto); }
  Result<Crypto::IssuerInfo> issuer() const;
  Task<Result<CaConfig>> validate_ca_config(CaConfig config, ClusterSettings settings) {
    return ca_.validate_config(std::move(config), std::move(settings));
  }
  Result<> apply_ca_config(ClusterSettings& settings, const CaConfig& config) const {
    return ca_.apply_config(manager()->store(), config, settings);
  }

  ImagePeers& images() { return *deps_.images; }
  Executor& executor() { return deps_.executor; }
  Transport& transport() { return deps_.transport; }
  const TransportReconciler& transport_reconciler() const { return transport_; }
  TransportKind default_transport() const { return deps_.default_transport; }
  const ManagerClient& manager_client() const { return client_; }

  // The API is constructed after the node and sets these before resume(). See Manager::Deps.
  DigestResolver resolve_digest;
  // See Manager::Deps::on_command and on_applied.
  Signal<const Store&, const Command*> command_committed;
  Signal<const Store&> store_applied;
  Signal<> membership_changed;

 private:
  // Starts this node from its saved credentials, after a daemon restart or an unlock.
  Result<> resume_membership();
  Task<Result<std::string>> recover_quorum(AddressOptions addresses);
  Task<Result<>> complete_join(Admission admission);
  Task<Result<>> start_as_new_member(Admission admission);
  Task<Result<>> finish_entering(Result<> result);
  Task<void> remove_task_containers();

  Result<> check_can_change_addresses();
  void start_agent();
  void on_addresses_changed();
  void on_transport_changed();
  void stop_following_addresses();
  NodeDescription describe() const;
  void on_assignments(const Assignments& assignments);
  void update_peers(const Assignments& assignments);
  Task<void> stop_agent_and_manager();
  Result<> erase_membership();

  Deps deps_;
  Scope background_;  // Shared by all components, because their work can start each other's.
  bool stopping_ = false;

  // Each component refers only to those above it, and reaches the others through callbacks.
  NodeIdentity identity_;
  CaServer ca_;
  PeerDirectory directory_;
  ManagerHost host_;
  ManagerClient client_;
  TransportReconciler transport_;
  PeerListener listener_;
  CertificateRenewer renewer_;
  RootRotation root_rotation_;
  RoleManager roles_;
  Autolock autolock_;
  SwarmBootstrap bootstrap_;
  Joiner joiner_;
  JoinServer join_server_;
  ImageAuthorizer image_authorizer_;
  PrefetchServer prefetch_server_;
  SavedTables saved_tables_;
  AddressTracker addresses_;
  ManagerLocator locator_;
  ManagerAnnouncer announcer_;
  TunnelLanSearch lan_search_;
  bool agent_uses_tunnel_ = false;
  std::unique_ptr<Agent> agent_;  // Null outside a swarm.
};

}  // namespace panal
