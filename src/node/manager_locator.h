// Finds the managers again after their addresses have changed. While the node has no session, it asks the
// known managers, the membership's join hosts, and the LAN. It also accepts the announcements of
// ManagerAnnouncer at any time. It records what it learns in the membership's list of managers and in the
// Raft address book.
//
// It only accepts known managers, and those that have this node in their Raft group. A restored copy of the
// swarm on the same LAN is neither, so it cannot take over the nodes.
#pragma once
#include "node/agent_host.h"
#include "node/lan_discovery.h"
#include "node/manager_location.h"

namespace panal {

class ManagerLocator {
 public:
  struct Deps : MemberContext {
    ManagerHost& host;
    ManagerClient& client;
    AgentHost& agent;
  };
  explicit ManagerLocator(Deps deps);

  void start();
  Task<void> stop_serving();
  // Disabling releases 7946/udp before this returns. Only run_fallback_search(), which uses another port,
  // then continues.
  void set_enabled(bool enabled);
  // Call it when the node's role has changed, because only managers respond to queries.
  void reconcile_socket();

  // Asks the manager at `address` for its location, on either transport, and records it. During a search, the
  // agent then tries that address first.
  Task<Result<std::optional<ManagerLocation>>> locate(std::string address);
  // Returns nullopt unless a manager is running on this node.
  std::optional<ManagerLocation> own_location() const;
  // Records a third party's report. The address of a manager that is in contact takes precedence. It does
  // nothing unless this node runs a manager.
  void learn_unless_in_contact(const ManagerLocation& location);

  Signal<> searching;  // Before each round of a search.
  Signal<const Error&> call_failed;

 private:
  bool is_running() const { return has_started_ && !deps_.stop.is_cancelled(); }
  void on_session_lost();
  LanDiscovery::Deps lan_deps(Scope& background, uint16_t port);
  bool should_search() const;
  Task<void> search();
  Task<void> run_fallback_search();
  Task<std::vector<std::string>> resolve_join_hosts();
  Task<void> ask_managers();
  Task<void> ask_manager(std::string address);
  void on_lan_response(const LanDiscovery::Response& response);
  std::optional<std::string> make_lan_response() const;
  Task<Result<std::string>> on_announce(Peer peer, std::string request);
  Task<Result<std::string>> on_location_request();
  void record_location(const ManagerLocation& location);
  void add_if_unknown_raft_peer(const ManagerLocation& location);

  Deps deps_;
  LanDiscovery lan_;
  std::map<std::string, std::pair<ManagerLocation, MonoTime>> announced_;  // By node ID, with the time.
  std::vector<std::string> responsive_;  // The addresses that have responded in this round of the search.
  size_t node_count_ = 0;  // Large swarms search less often, to limit the load on their managers.
  bool has_started_ = false;
  bool enabled_ = true;  // False while WireGuard has 7946/udp.
  bool searching_ = false, asking_managers_ = false;
  bool has_logged_socket_error_ = false;
};

}  // namespace panal
