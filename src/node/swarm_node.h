// This node's part in a swarm: identity, membership, and the manager and worker that follow from it.
// State on disk (below the data root): swarm/identity.json, certificate.pem (with its key, sealed), ca.pem,
// tables.json (what serves without managers), raft/, and the vault's keys. Lives on the loop's thread.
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

struct JoinReply;

class SwarmNode {
 public:
  struct Parts {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    Crypto& crypto;
    HttpClient& http;  // to external certificate authorities
    Executor& executor;
    ImagePeers* images;  // null: this node has none to hand over
    std::shared_ptr<DurableFiles> files;
    std::function<Result<HostAddresses>()> host_addresses;
    std::function<std::shared_ptr<raft::Disk>(const std::string& dir, Vault& vault)> open_disk;
    std::function<std::unique_ptr<raft::Core>(const raft::Settings&)> make_core;
    std::string dir;
    std::unique_ptr<Vault> vault;  // of `dir`
    raft::Retention retention{};
    size_t few_nodes = 60;  // up to so many, signs of life come at their usual pace
  };
  explicit SwarmNode(Parts parts) : parts_(std::move(parts)) {}

  /// At daemon start: takes up the part this node had.
  Task<Result<>> resume();
  Task<Result<std::string>> init(SwarmInit wish);
  /// `tables`: Store::snapshot() of the swarm that was. The id of this node.
  Task<Result<std::string>> restore(SwarmInit wish, std::string tables);
  /// Where no manager answers in time it fails, and goes on trying.
  Task<Result<>> join(SwarmJoin wish);
  /// While there is no part yet: "inactive", "pending" while it tries to join, "error" when that has failed
  /// since.
  std::string joining_state() const {
    return joining_ ? "pending" : joining_error_.empty() ? "inactive" : "error";
  }
  const std::string& joining_error() const { return joining_error_; }
  Task<Result<>> leave(bool force);
  void shutdown();
  /// With the key that `docker swarm unlock-key` shows.
  Task<Result<>> unlock(std::string key);
  /// What everybody is told while this node's files are locked.
  std::optional<Error> lock_error() const;
  /// After shutdown(): returns when nothing runs any more. Who ends with the process need not wait.
  Task<void> ended();

  bool active() const { return !identity_.node_id.empty(); }
  const std::string& node_id() const { return identity_.node_id; }
  const std::string& address() const { return identity_.address; }
  uint64_t raft_id() const { return identity_.raft_id; }
  NodeRole role() const { return identity_.role; }
  /// Null on a worker and outside a swarm.
  const ManagerPtr& manager() const { return manager_; }
  std::string worker_error() const { return worker_ ? worker_->last_error() : ""; }
  /// A manager tells it what to do.
  bool connected() const { return worker_ && worker_->connected(); }
  std::vector<std::pair<std::string, std::string>> remote_managers() const { return identity_.managers; }
  std::string cluster_id() const { return identity_.cluster_id; }
  uint16_t data_port() const { return identity_.data_port; }
  std::string join_token(NodeRole role) const;
  Result<Crypto::Names> issuer() const {
    return parts_.crypto.names(manager_->store().cluster.ca_certificate);
  }
  const std::string& ca() const { return ca_; }
  /// Checks what users want of the certificate authority, and asks external ones that it needs whether they
  /// are there. `settings`: as they are.
  Task<Result<AuthorityWish>> check_authority(AuthorityWish wish, ClusterSettings settings);
  /// Lets the swarm have it, once `settings` are written. The wish was checked.
  Result<> change_authority(ClusterSettings& settings, const AuthorityWish& wish) const;
  Error not_manager() const;
  ImagePeers& images() { return *parts_.images; }
  Executor& executor() { return parts_.executor; }
  Transport& transport() { return parts_.transport; }
  /// Where an image's tag leads, for services that follow it.
  DigestOf digest_of;
  /// Called for every change of the replicated state, on managers.
  std::function<void(const Store&)> on_applied;
  std::function<void(const Store&, const Command*)> on_command;  // see Manager
  std::function<void()> on_part = [] {};                         // this node has joined a swarm, or left it

  struct Identity {
    std::string node_id, cluster_id, address, listen = "0.0.0.0:2377";
    uint64_t raft_id = 0;
    NodeRole role = NodeRole::kWorker;
    std::vector<std::pair<std::string, std::string>> managers;
    uint16_t port = kManagementPort;  // where others reach its management
    std::string data_address;         // empty: `address`
    uint16_t data_port = kDataPort;
  };

 private:
  Result<> choose_addresses(const SwarmInit& wish);
  Task<Result<>> begin_from(SwarmInit wish, Store saved, std::string tables);
  Result<> write_state(uint64_t index, std::string tables);
  struct Joining;
  Task<void> keep_joining(std::shared_ptr<Joining> attempt);
  Task<Result<JoinReply>> ask_to_join(std::shared_ptr<Joining> attempt);
  Task<Result<>> take_part(SwarmJoin wish, HostPort address, std::string key, JoinReply joined);
  Result<HostPort> own_address(const SwarmJoin& wish, const std::string& seen) const;
  Result<> save_identity();
  Result<> read_identity();
  Result<> read_own_certificate();
  Result<> forget_files();
  Result<> use_certificate(const std::string& certificate, const std::string& key, const std::string& ca);
  Result<> take_certificate(std::string certificate, std::string key, std::string ca);
  Result<> start_listening();
  Result<> start_manager(Manager::Start how);
  Task<void> start_manager_later();
  Result<> take_up_part();
  Result<> may_begin_anew() const;
  Result<> follow_lock(const ClusterSettings& wanted);
  void keep_lock(const ClusterSettings& wanted);
  Task<void> lock_later();
  void start_worker();
  void serve_joins();
  void on_assignments(const Assignments& a);
  void keep_tables(const Assignments& a);
  Task<void> write_tables();
  Task<void> follow_role(NodeRole role);
  void forget_identity();
  void watch_certificate(Duration pause);
  Task<void> renew_in_time();
  Task<Result<>> renew_certificate(NodeRole role);
  Task<Result<JoinReply>> come_back();
  Task<Result<std::string>> certify(ClusterSettings cluster, std::string request, std::string node_id,
                                    NodeRole role);
  Task<Result<std::string>> certify_outside(ClusterSettings cluster, std::vector<std::string> urls,
                                            std::string request, Crypto::Subject subject);
  Task<Result<HttpAnswer>> ask_outside(HttpCall call);
  Result<std::string> check_outside(const HttpAnswer& answer, const Crypto::Subject& wanted,
                                    const std::string& authority) const;
  Task<Result<JoinReply>> ask_to_renew(std::string request, NodeRole role);
  Task<Result<std::string>> give_certificate(ManagerPtr manager, std::string node_id, std::string request);
  Task<Result<std::string>> on_return(ManagerPtr manager, std::string certificate, std::string request);
  void follow_wanted_role();
  Task<Result<std::string>> on_join(Peer peer, std::string request);
  Task<Result<std::string>> on_join_manager(Peer peer, std::string request);
  Task<Result<std::string>> on_leave(Peer peer);
  Task<void> say_goodbye();
  Task<Result<std::string>> on_renew(Peer peer, std::string request);
  Task<Result<std::string>> ask_leader(std::string method, std::string request);
  Task<void> give_up_change();
  void know_nodes(const Assignments& a);
  void follow_authorities(const std::string& told);
  void watch_authorities();
  Result<> trust_authorities(const std::string& told);
  void pace_authorities(bool done);
  Task<void> tend_authorities();
  Task<Result<>> move_authority(ManagerPtr manager);
  NodeDescription describe() const;
  void look_again(int times);
  Task<Result<std::string>> on_needs_image(std::string request);
  Task<Result<>> needs_image(std::string node_id, ImagePeers::Names names);
  struct Ahead;
  Task<Result<std::string>> on_next_image(std::string request);
  Task<void> fetch_ahead(std::string image, std::string registry_auth, std::shared_ptr<Ahead> ahead);
  Task<void> stop_parts();
  Task<void> stop_manager();
  std::vector<std::string> manager_addresses() const;

  std::string manager_address() const { return HostPort{identity_.address, identity_.port}.text(); }
  std::string tables_file() const { return parts_.dir + "/tables.json"; }

  Parts parts_;
  Identity identity_;
  std::string certificate_, key_, ca_, told_authorities_;
  std::string certified_role_;  // another than identity_'s where a change of role was cut short
  WallTime renew_at_;
  std::optional<TimerId> renewal_timer_, authority_timer_;
  Duration authority_pause_{};
  size_t outside_turn_ = 0;  // of the external authorities: who answered last is asked first
  std::optional<NodeRole> listening_as_, wanted_role_;  // what the managers say
  ManagerPtr manager_;
  std::string manager_error_;  // why a manager does not start; tried again
  std::unique_ptr<Worker> worker_;
  std::optional<Assignments> tables_;  // to be written
  bool busy_ = false, changing_role_ = false, serving_ = false, writing_tables_ = false, stopping_ = false;
  bool gives_up_ = false;  // on what the leader does not grant: the user wants this node out
  bool locking_later_ = false;
  const std::shared_ptr<SwarmRoster> roster_ = std::make_shared<SwarmRoster>([this] { return manager_; });
  std::optional<TimerId> next_look_;
  std::map<std::string, std::shared_ptr<Ahead>> ahead_;  // images that are fetched for a task to come
  std::shared_ptr<Joining> joining_;                     // until there is a certificate
  std::string joining_error_;
  Scope scope_;
};

/// When to renew: between half and four fifths of a certificate's life, as in Swarm, so that nodes do not
/// come all at once.
WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random);

}  // namespace panal
