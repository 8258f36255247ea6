// The control loop that runs while this manager is the leader. Each iteration commits at most one command,
// from the first of these sources that has one:
//
// 1. Observations: the task statuses and node states that the dispatcher has collected.
// 2. The transport: the next phase of a switch, or another relay.
// 3. The planner, which reconciles services, allocates addresses and schedules tasks.
// 4. The deployments of stacks.
// 5. The policies that service labels enable, such as autoscaling.
//
// The pure code in swarm/ makes every decision. A command holds only at the index that it was planned from,
// so a concurrent write makes the loop plan again. An idle swarm writes nothing.
#pragma once
#include "io/entropy.h"
#include "io/http_client.h"
#include "manager/dispatcher.h"
#include "manager/image_prefetcher.h"
#include "manager/proposer.h"
#include "manager/raft_membership.h"
#include "manager/transport_controller.h"
#include "swarm/planner.h"
#include "swarm/policy/policy_runner.h"
#include "swarm/verdict/service_ports.h"

namespace panal {

namespace stacks {
class DeploymentRunner;
}
class HomePoller;

// Resolves an image tag to a digest of the form "sha256:...", and to the platforms of that image.
using DigestResolver = std::function<Task<Result<ResolvedImage>>(std::string image, std::string registry_auth,
                                                                 std::shared_ptr<CancelToken> cancel)>;

class LeaderLoop {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    RaftNode& raft;
    Proposer& proposer;
    RaftMembership& membership;
    Dispatcher& dispatcher;
    NodeMonitor& nodes;
    TaskStatusBuffer& statuses;
    DrainTracker& drains;
    PolicyState& policies;
    VolumeObservations& volumes;
    const ReportedFacts& facts;
    const ServedPorts& served_ports;
    Event& wake;  // Starts the next iteration.
    std::string node_id;
    DigestResolver resolve_digest;  // Null if this node cannot resolve tags.
  };
  explicit LeaderLoop(Deps deps);
  ~LeaderLoop();

  void start() { scope_.spawn(rotate_keys()); }
  // Starts the loop if this manager has become the leader, and wakes it if it is running.
  void on_raft_progress();
  // Call this after RaftNode::stop().
  void stop();
  Task<void> join();

 private:
  Task<void> run();
  void detect_outage();
  void begin_term();
  void end_term();
  Task<void> run_iteration();
  Duration idle_timeout(WallTime now) const;

  void extend_grace_after_stall();
  Command next_command(WallTime now);
  Command run_deployments(WallTime now);
  Command plan_policies(WallTime now, const AgentProgress& agents);
  NodeMonitor::RaftStatus raft_status(raft::Id id) const;
  Task<void> resolve_followed_tag();
  Task<void> rotate_keys();

  const Store& store() const { return deps_.raft.store(); }

  Deps deps_;
  CancelToken stop_;
  ImagePrefetcher prefetcher_;
  const std::unique_ptr<HomePoller> homes_;
  TransportController transport_controller_;
  std::unique_ptr<Planner> planner_;                       // Null unless the loop is running.
  std::unique_ptr<stacks::DeploymentRunner> deployments_;  // Likewise.
  bool has_known_leader_ = false;                          // since this manager started
  std::optional<MonoTime> leaderless_since_;               // unset while a leader is known
  MonoTime term_start_;
  MonoTime last_node_check_;
  std::optional<WallTime> next_plan_at_;  // When the planner must run even without a change.
  MonoTime next_policy_run_;
  std::shared_ptr<CancelToken> tag_lookup_;  // Set while a registry request is in progress.
  Scope scope_;
};

}  // namespace panal
