// Runs this node's Agent and the cluster volumes beside it, saves its tables, and publishes what happens to
// its session. Until start(), the node has no session, and calls that concern the agent do nothing.
#pragma once
#include "agent/agent.h"
#include "agent/volumes/context.h"
#include "node/manager_client.h"
#include "node/saved_tables.h"

namespace panal {

class ImagePeers;

class AgentHost {
 public:
  struct Deps : MemberContext {
    Executor& executor;
    ImagePeers* images;
    NodeVolumes* volumes;
    const ManagerHost& host;
    const ManagerClient& client;
    const PeerDirectory& directory;
  };
  explicit AgentHost(Deps deps) : deps_(deps), tables_(deps_) {}

  std::optional<Assignments> saved_tables() const { return tables_.load(); }
  // Creates the agent, which applies `saved` until a manager responds. It connects after start().
  void create(std::optional<Assignments> saved, VolumeSwarm volume_swarm);
  void start() { agent_->start(); }
  // Tells the leader that only the daemon is stopping.
  void shutdown();
  // When this returns, nothing writes the saved tables any more.
  Task<void> stop();

  // Returns null before create() and after stop().
  Agent* agent() const { return agent_.get(); }
  bool is_connected() const { return agent_ && agent_->is_connected(); }
  void retry_now();
  void restart_session();
  // A removed node gets no more assignments, so the refusal makes it give up the floating address.
  void on_manager_error(const Error& error) const;
  NodeDescription describe() const;

  // For the saved tables, and for each update from the leader before assignments_received.
  Signal<const Assignments&> peers_listed;
  Signal<const Assignments&> assignments_received;
  // See Agent::Deps.
  Signal<const Assignments&> tables_applied;
  Signal<const Error&, MonoTime> session_failed;
  Signal<> session_lost;  // Before each round of attempts to open one.

 private:
  std::vector<std::string> session_addresses() const;
  void on_assignments(const Assignments& assignments);
  void update_peers(const Assignments& assignments);

  Deps deps_;
  SavedTables tables_;
  std::unique_ptr<Agent> agent_;
};

}  // namespace panal
