// This node's membership in a swarm: its identity, and the manager and agent that its role requires. It runs
// on the event loop thread.
//
// Its directory, swarm/ in the data root, holds identity.json, certificate.pem (with the sealed private key),
// ca.pem, tables.json (the last network tables), raft/ and the vault's keys.
#pragma once
#include <functional>

#include "agent/agent.h"
#include "ca/config.h"
#include "engine/images/peers.h"
#include "io/crypto.h"
#include "io/durable_files.h"
#include "io/vault.h"
#include "manager/manager.h"
#include "model/swarm_ports.h"
#include "node/options.h"
#include "node/roster.h"

namespace panal {

struct JoinResponse;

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
    std::function<Result<HostAddresses>()> host_addresses;
    std::function<std::shared_ptr<raft::Disk>(const std::string& dir, Vault& vault)> open_disk;
    std::function<std::unique_ptr<raft::Core>(const raft::Settings&)> make_core;
    std::string dir;
    std::unique_ptr<Vault> vault;  // Encrypts the files in `dir`.
    raft::Retention retention{};
    size_t heartbeat_scale_nodes = 60;  // The heartbeat interval grows by one step for each this many nodes.
  };
  explicit SwarmNode(Deps parts) : deps_(std::move(parts)) {}

  // Resumes the saved membership when the daemon starts.
  Task<Result<>> resume();
  Task<Result<std::string>> init(InitOptions options);
  // Creates a swarm from a backup and returns this node's ID. `tables` is the result of Store::snapshot().
  Task<Result<std::string>> restore(InitOptions options, std::string tables);
  // If no manager responds in time, this fails and the attempt continues in the background.
  Task<Result<>> join(JoinOptions options);
  // The state of a node that is not a member: "inactive", "pending" during a join, or "error" after a
  // background join has failed.
  std::string joining_state() const {
    return join_attempt_ ? "pending" : joining_error_.empty() ? "inactive" : "error";
  }
  const std::string& joining_error() const { return joining_error_; }
  Task<Result<>> leave(bool force);
  void shutdown();
  // Unlocks the node with the key that `docker swarm unlock-key` prints.
  Task<Result<>> unlock(std::string key);
  // Returns the error for every swarm request while the node is locked.
  std::optional<Error> lock_error() const;
  // Waits after shutdown() until all coroutines have finished. A process that exits does not need to call
  // this.
  Task<void> wait_stopped();

  bool is_active() const { return !identity_.node_id.empty(); }
  const std::string& node_id() const { return identity_.node_id; }
  const std::string& address() const { return identity_.address; }
  uint64_t raft_id() const { return identity_.raft_id; }
  NodeRole role() const { return identity_.role; }
  /// Null on a worker and outside a swarm.
  const ManagerPtr& manager() const { return manager_; }
  std::string agent_error() const { return agent_ ? agent_->last_error() : ""; }
  // Returns true if the agent has a session with the leader.
  bool is_connected() const { return agent_ && agent_->is_connected(); }
  std::vector<std::pair<std::string, std::string>> remote_managers() const { return identity_.managers; }
  std::string cluster_id() const { return identity_.cluster_id; }
  uint16_t data_port() const { return identity_.data_port; }
  std::string join_token(NodeRole role) const;
  Result<Crypto::IssuerInfo> issuer() const {
    return deps_.crypto.issuer_info(manager_->store().cluster.ca_certificate);
  }
  const std::string& ca() const { return ca_; }
  // Validates a requested CA configuration against the current `settings`, and checks that the external CAs
  // it depends on are reachable.
  Task<Result<CaConfig>> validate_ca_config(CaConfig options, ClusterSettings settings);
  // Applies a validated CA configuration to `settings`. The caller commits them.
  Result<> apply_ca_config(ClusterSettings& settings, const CaConfig& config) const;
  Error not_manager_error() const;
  ImagePeers& images() { return *deps_.images; }
  Executor& executor() { return deps_.executor; }
  Transport& transport() { return deps_.transport; }
  // Resolves image tags for services that follow a tag.
  DigestResolver resolve_digest;
  // Called on managers after every change of the store.
  std::function<void(const Store&)> on_applied;
  std::function<void(const Store&, const Command*)> on_command;  // See Manager::on_command.
  std::function<void()> on_membership_changed = [] {};           // Called after a join or a leave.

  struct Identity {
    std::string node_id, cluster_id, address, listen = "0.0.0.0:2377";
    uint64_t raft_id = 0;
    NodeRole role = NodeRole::kWorker;
    std::vector<std::pair<std::string, std::string>> managers;
    uint16_t port = kManagementPort;  // The advertised management port.
    std::string data_address;         // Defaults to `address`.
    uint16_t data_port = kDataPort;
  };

 private:
  Result<> choose_addresses(const InitOptions& options);
  Task<Result<>> restore_from(InitOptions options, Store saved, std::string tables);
  Result<> write_raft_snapshot(uint64_t index, std::string tables);
  struct JoinAttempt;
  Task<void> run_join_attempt(std::shared_ptr<JoinAttempt> attempt);
  Task<Result<JoinResponse>> request_join(std::shared_ptr<JoinAttempt> attempt);
  Task<Result<>> complete_join(JoinOptions options, HostPort address, std::string key, JoinResponse joined);
  Result<HostPort> choose_advertise_address(const JoinOptions& options, const std::string& observed) const;
  Result<> save_identity();
  Result<> load_identity();
  Result<> load_certificate();
  Result<> remove_state_files();
  Result<> use_certificate(const std::string& certificate, const std::string& key, const std::string& ca);
  Result<> store_certificate(std::string certificate, std::string key, std::string ca);
  Result<> start_listening();
  Result<> start_manager(Manager::StartMode mode);
  Task<void> retry_start_manager();
  Result<> resume_membership();
  Result<> check_can_force_new_cluster() const;
  Result<> apply_unlock_key(const ClusterSettings& settings);
  void reconcile_autolock(const ClusterSettings& settings);
  Task<void> retry_autolock();
  void start_agent();
  void register_rpc_handlers();
  void on_assignments(const Assignments& a);
  void save_network_tables(const Assignments& a);
  Task<void> flush_network_tables();
  Task<void> change_role(NodeRole role);
  void clear_identity();
  void schedule_renewal_check(Duration delay);
  Task<void> renew_current_certificate();
  Task<Result<>> renew_certificate(NodeRole role);
  Task<Result<JoinResponse>> renew_expired_certificate();
  Task<Result<std::string>> issue_certificate(ClusterSettings cluster, std::string csr, std::string node_id,
                                              NodeRole role);
  Task<Result<std::string>> issue_with_external_ca(ClusterSettings cluster, std::vector<std::string> urls,
                                                   std::string csr, Crypto::Subject subject);
  Task<Result<HttpResponse>> call_external_ca(HttpClientRequest call);
  Result<std::string> verify_external_certificate(const HttpResponse& response,
                                                  const Crypto::Subject& expected,
                                                  const std::string& root) const;
  Task<Result<JoinResponse>> request_renewal(std::string csr, NodeRole role);
  Task<Result<std::string>> reissue_certificate(ManagerPtr manager, std::string node_id, std::string csr);
  Task<Result<std::string>> on_expired_renewal(ManagerPtr manager, std::string certificate, std::string csr);
  void reconcile_role();
  Task<Result<std::string>> on_join(Peer peer, std::string request);
  Task<Result<std::string>> on_join_manager(Peer peer, std::string request);
  Task<Result<std::string>> on_leave(Peer peer);
  Task<void> notify_leave();
  Task<Result<std::string>> on_renew(Peer peer, std::string request);
  Task<Result<std::string>> call_leader(std::string method, std::string request);
  Task<void> abort_role_change();
  void update_roster(const Assignments& a);
  void set_desired_trust_bundle(const std::string& bundle);
  void schedule_ca_reconcile();
  Result<> update_trust_bundle(const std::string& bundle);
  void update_ca_backoff(bool succeeded);
  Task<void> reconcile_cas();
  Task<Result<>> advance_root_rotation(ManagerPtr manager);
  NodeDescription describe() const;
  void schedule_reauthorization(int count);
  Task<Result<std::string>> on_needs_image(std::string request);
  Task<Result<>> check_node_needs_image(std::string node_id, ImagePeers::ImageNames names);
  struct Prefetch;
  Task<Result<std::string>> on_prefetch_image(std::string bytes);
  Task<void> prefetch_image(std::string image, std::string registry_auth, std::shared_ptr<Prefetch> prefetch);
  Task<void> stop_components();
  Task<void> stop_manager();
  std::vector<std::string> manager_addresses() const;

  std::string manager_address() const { return HostPort{identity_.address, identity_.port}.text(); }
  std::string tables_file() const { return deps_.dir + "/tables.json"; }

  Deps deps_;
  Identity identity_;
  std::string certificate_, key_, ca_, desired_trust_bundle_;
  std::string certified_role_;  // Differs from identity_.role after an interrupted role change.
  WallTime renew_at_;
  std::optional<TimerId> renewal_timer_, ca_timer_;
  Duration ca_backoff_{};
  size_t external_ca_index_ = 0;  // The external CA that responded last is tried first.
  std::optional<NodeRole> listening_as_, desired_role_;
  ManagerPtr manager_;
  std::string manager_error_;  // Why the manager failed to start.
  std::unique_ptr<Agent> agent_;
  std::optional<Assignments> unsaved_tables_;
  bool busy_ = false, changing_role_ = false, handlers_registered_ = false, writing_tables_ = false,
       stopping_ = false;
  bool aborting_ = false;  // A forced leave has cancelled the calls to the leader.
  bool retrying_autolock_ = false;
  const std::shared_ptr<SwarmRoster> roster_ = std::make_shared<SwarmRoster>([this] { return manager_; });
  std::optional<TimerId> reauthorize_timer_;
  std::map<std::string, std::shared_ptr<Prefetch>> prefetches_;  // By image.
  std::shared_ptr<JoinAttempt> join_attempt_;                    // Set until a manager issues a certificate.
  std::string joining_error_;
  Scope scope_;
};

// Returns a random time between 50% and 80% of the certificate's validity, as SwarmKit does, so that nodes do
// not all renew at once.
WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random);

}  // namespace panal
