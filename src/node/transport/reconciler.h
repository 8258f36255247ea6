// Keeps this node on the swarm's transport. It opens and closes the WireGuard tunnel, renews the node's key,
// carries out the phases of a switch and reports them. It maintains the PeerDirectory, whose summary it saves
// in transport.json so that the tunnel comes up without a manager. It never falls back to plain traffic: only
// a manager's settings end the use of the tunnel.
//
// The transport is how the traffic between nodes travels: plain, or inside the WireGuard tunnel. A switch
// changes it in several phases.
//
// A node's report is the NodeTransport that it sends to the managers. In a resync, a node without a session
// asks a manager at an outer address for the current settings and keys.
#pragma once
#include "node/membership/context.h"
#include "node/transport/connection_failures.h"
#include "node/transport/relay_feedback.h"
#include "node/transport/switch_participant.h"
#include "node/transport/sync_client.h"
#include "node/transport/sync_server.h"
#include "node/transport/tunnel_device.h"

namespace panal {

class TransportReconciler {
 public:
  struct Deps : MemberContext {
    Tunnel* tunnel;  // Null if this node cannot use WireGuard.
    PeerDirectory& directory;
    std::function<Result<ManagerPtr>()> require_manager;
    std::function<std::vector<std::string>()> manager_addresses;  // On the transport that is in use.
    std::function<bool()> has_session;
  };
  explicit TransportReconciler(Deps deps);

  // ---- Entering and leaving a swarm. The node's identity must be saved.

  // Opens the tunnel of a new or restored swarm, in which this node has `index`. Returns its keys.
  Task<Result<NodeTransport>> create(TransportSettings settings, uint32_t index);
  // Exchanges keys with the manager that has admitted this node, and waits for its response in the tunnel.
  // After a failure, it asks the manager to remove the node, and the caller must call leave().
  Task<Result<>> join(std::string remote);
  // Loads the saved state and starts, unless it is running. While the node is locked, it leaves the device
  // alone. `tables` are the saved tables, if there are any.
  void resume(const std::optional<Assignments>& tables);
  // The transport outlasts the member's other components, because a node that leaves still notifies the
  // leader. Only leave() removes the tunnel. After any of these, nothing starts again.
  void shutdown();
  Task<void> stop();
  Task<void> leave();

  // ---- Events

  // Starts the renewal of the WireGuard key, because each key belongs to one certificate.
  void on_certificate_changed(const Crypto::Subject& subject);
  void on_identity_saved() { device_.keyring().reseal(); }
  void on_host_addresses(const std::vector<InterfaceAddress>& addresses);
  void on_assignments(const Assignments& assignments);
  // The agent has programmed these assignments into the kernel, which may complete a phase of a switch.
  void on_tables_applied(const Assignments& assignments);
  // Starts a resync if the node may have missed a switch to WireGuard or a change of keys.
  void on_session_failed(const Error& error, MonoTime attempt_start);
  // Any other call to a manager has failed.
  void on_call_failed(const Error& error) { failures_.record_call(error, deps_.loop.now()); }
  // Makes the tunnel look for the manager at the host of `address`, which may be a name.
  Task<void> add_hint(std::string manager_id, std::string address);

  const TransportSettings& settings() const { return deps_.directory.settings(); }
  // Returns 0 while the swarm has no tunnel.
  size_t node_count() const { return deps_.directory.node_count(); }
  // Returns true while WireGuard needs its UDP port. The ManagerLocator's LAN search uses the same port, so
  // it is disabled meanwhile.
  bool holds_port() const { return holds_port_; }
  // Returns null unless the tunnel is open.
  TunnelPaths* paths() const { return device_.paths(); }
  // Returns the addresses and ports at which the other managers may respond outside the tunnel.
  std::vector<std::string> outer_manager_addresses() const;
  // Returns what keeps this node from its managers or out of the tunnel, and what the user can do. If it is
  // empty, the agent may still have an error.
  std::string error() const;

  Signal<> changed;   // holds_port(), paths() or settings().
  Signal<> resynced;  // The node has learned something outside the tunnel that may restore its session.
  Signal<const Error&> resync_failed;

 private:
  Task<Result<>> enter_tunnel(std::string remote);
  Task<void> on_resync_response(std::string address, SyncResponse response);
  void on_directory_changed();
  void start();
  void wake();

  Task<void> run();
  Task<Result<>> reconcile_device();
  Result<> renew_key();
  void update_report();
  void repeat_report_during_switch();
  void wake_after(Duration delay);

  Deps deps_;
  CancelToken stop_;
  TunnelDevice device_;
  SwitchParticipant switch_;
  TransportSyncClient client_;
  TransportSyncServer server_;
  RelayFeedback relay_feedback_;
  ConnectionFailures failures_;  // Since the last session.

  WallTime certificate_issued_;
  std::set<std::string> host_addresses_;
  DirectorySummary saved_;
  TransportSettings announced_settings_;  // As of the last emission of `changed`.
  bool holds_port_ = false;
  std::string device_error_;
  std::optional<MonoTime> next_key_known_since_;  // When the leader's assignments first had the next key.
  std::optional<MonoTime> next_report_repeat_;    // Set during a switch.
  std::optional<MonoTime> session_failing_since_;

  bool has_started_ = false;
  bool needs_reconcile_ = false;
  std::optional<MonoTime> next_reconcile_;
  Event wake_;
  Scope scope_;
};

}  // namespace panal
