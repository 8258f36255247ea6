// Keeps this node's addresses valid while the host's addresses change. It is the only component that changes
// them in the membership of a running node. It then moves the listeners and the Raft member, closes the
// connections of the old addresses, and calls its owner, which reports the change to the leader.
#pragma once
#include "node/address_options.h"
#include "node/peer_listener.h"

namespace panal {

class AddressTracker {
 public:
  struct Deps {
    Loop& loop;
    HostNetwork& network;
    Transport& transport;
    NodeIdentity& identity;
    ManagerHost& host;
    PeerListener& listener;
    Scope& background;
    // These two are called only between start() and stop().
    std::function<void()> on_changed;  // The node's addresses or error() have changed.
    // host_addresses() has changed. The owner passes the addresses to the WireGuard transport.
    std::function<void()> on_host_changed;
  };
  explicit AddressTracker(Deps deps) : deps_(std::move(deps)) {}

  // Updates the membership from the host's current addresses. Call it before the node listens.
  void reconcile();
  // Follows the host from start() until stop(). The pair may be repeated.
  void start();
  void stop();
  // Forgets the state of a swarm that the node has left.
  void reset();
  // Checks the addresses and resolves the advertised host name soon, because the node has lost its session.
  void recheck();
  // Applies the options that are not empty, as `panal swarm update` does.
  Task<Result<>> update(AddressOptions options);

  // Returns why other nodes cannot reach this one and what the user must do, or an empty string.
  const std::string& error() const { return error_; }
  const std::vector<InterfaceAddress>& host_addresses() const { return host_; }

 private:
  Task<void> run(uint64_t generation);
  Task<void> resolve_name(uint64_t generation);
  std::optional<Duration> poll_interval() const;
  std::string route_destination() const;
  void update_host(std::vector<InterfaceAddress> host);
  void apply(Membership next);
  void update_error(std::string error);
  void extend_node_grace();
  void finish_changes();

  Deps deps_;
  std::vector<InterfaceAddress> host_;
  std::set<std::string> removed_;      // Former addresses of the host whose connections are still open.
  std::vector<std::string> resolved_;  // The addresses of the advertised host name.
  MonoTime last_host_change_;

  std::optional<MonoTime> missing_since_;  // When the host lost the advertised address.
  std::optional<MonoTime> error_since_;    // When the host's addresses first gave a reason for error_.
  std::string error_;
  bool needs_save_ = false;
  bool needs_listen_ = false;

  bool running_ = false;
  uint64_t generation_ = 0;  // Incremented by stop(), which ends the current run().
  bool needs_check_ = false;
  Event wake_;
};

}  // namespace panal
