#include "manager/leader_loop.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "manager/home_poller.h"
#include "swarm/allocator/encryption_keys.h"
#include "swarm/stacks/deployment_runner.h"
#include "swarm/volumes/observations.h"

namespace panal {

static constexpr Duration kMaxIdleTime = 2s;
static constexpr Duration kBatchDelay = 10ms;  // Lets updates that arrive together share an iteration.
static constexpr Duration kCommitRetryDelay = 100ms;
static constexpr Duration kPolicyInterval = 1s;
static constexpr Duration kKeyCheckInterval = 1min;
// The shortest pause of the leader after which a healthy node can appear to have timed out.
static constexpr Duration kMinStall = kMinHeartbeatTimeout - kHeartbeatInterval;
// An election takes less time, so a swarm that has no leader for this long has lost its quorum.
static constexpr Duration kMinOutage = 15s;

static void log_task_change(const ClusterTask* before, const ClusterTask& task) {
  const std::string& id = task.meta.id;
  if (!before)
    log::debug("creating task", {{"task", id}, {"service", task.service_name}, {"slot", task.slot}});

  const TaskState previous_state = before ? before->status.state : TaskState::kNew;
  const TaskState state = task.status.state;
  if (state == TaskState::kAssigned && previous_state != state) {
    log::debug("assigning task", {{"task", id}, {"service", task.service_name}, {"node", task.node_id}});
  } else if (state == TaskState::kPending && !task.status.error.empty()) {
    log::debug("task cannot be scheduled",
               {{"task", id}, {"service", task.service_name}, {"reason", task.status.error}});
  } else if (previous_state != state) {
    log::debug(
        "task state changed",
        {{"task", id}, {"node", task.node_id}, {"state", name_of(state)}, {"error", task.status.error}});
  }

  if (before && before->serving && !task.serving) log::debug("draining task", {{"task", id}});
  if (before && before->desired_state != task.desired_state)
    log::debug("changing the desired state of a task",
               {{"task", id}, {"desired", name_of(task.desired_state)}});
}

// Writes the leader's decisions to the debug log, so that `--log-level debug` shows how each task was
// created, where it was scheduled or why it was not, and how it ended. `store` is the state from which the
// command was planned.
static void log_plan(const Store& store, const Command& command) {
  if (!log::enabled(log::Level::kDebug)) return;
  for (const Change& change : command.changes) {
    if (!change.object) {
      log::debug("removing object", {{"kind", name_of(change.kind)}, {"id", change.id}});
    } else if (const auto* task = std::get_if<ClusterTask>(&*change.object)) {
      log_task_change(store.task(change.id), *task);
    } else if (const auto* node = std::get_if<Node>(&*change.object)) {
      log::debug("updating node",
                 {{"node", change.id}, {"state", name_of(node->state)}, {"message", node->message}});
    } else {
      log::debug("updating object", {{"kind", name_of(change.kind)}, {"id", change.id}});
    }
  }
}

LeaderLoop::LeaderLoop(Deps deps)
    : deps_(std::move(deps)),
      prefetcher_(deps_.loop, deps_.transport, deps_.raft.store(), deps_.wake, stop_),
      homes_(std::make_unique<HomePoller>(HomePoller::Deps{deps_.loop, deps_.transport, deps_.raft.store(),
                                                           deps_.wake, stop_, deps_.node_id})) {}

LeaderLoop::~LeaderLoop() = default;

// Notifies the node monitor if this manager becomes the leader directly after its start or after a loss of
// quorum. Both happen after a power cut, but not when only the previous leader has failed.
void LeaderLoop::detect_outage() {
  const raft::Id leader = deps_.raft.replica().leader_id();
  const MonoTime now = deps_.loop.now();
  // The ID 0 means that no leader is known.
  if (leader == 0) {
    leaderless_since_ = leaderless_since_.value_or(now);
    return;
  }
  const bool was_outage = !has_known_leader_ || now - leaderless_since_.value_or(now) >= kMinOutage;
  has_known_leader_ = true;
  leaderless_since_.reset();
  if (was_outage && leader == deps_.raft.id()) deps_.nodes.on_outage_ending();
}

void LeaderLoop::on_raft_progress() {
  detect_outage();
  // The planner exists exactly while run() is active.
  if (deps_.raft.is_leader() && !planner_) scope_.spawn(run());
  deps_.wake.notify(deps_.loop);
}

void LeaderLoop::stop() {
  stop_.cancel();
  if (tag_lookup_) tag_lookup_->cancel();
  deps_.wake.notify(deps_.loop);
}

Task<void> LeaderLoop::join() {
  co_await scope_.join();
  co_await prefetcher_.join();
  co_await homes_->join();
}

Task<void> LeaderLoop::run() {
  begin_term();
  while (deps_.raft.is_leader()) co_await run_iteration();
  end_term();
}

void LeaderLoop::begin_term() {
  planner_ = std::make_unique<Planner>(store());
  planner_->watch(deps_.raft.mutable_store());
  deployments_ = std::make_unique<stacks::DeploymentRunner>(
      std::bind_front(&Proposer::authorize, &deps_.proposer), deps_.loop.wall_now(),
      std::bind_front(&HomePoller::poll, homes_.get()));
  term_start_ = deps_.loop.now();
  last_node_check_ = term_start_;
  deps_.nodes.begin_term(term_start_);
  deps_.volumes.begin_term(term_start_);
  deps_.dispatcher.begin_term();
  log::info("this node is now the swarm leader",
            {{"node", deps_.node_id}, {"term", deps_.raft.replica().term()}});
}

void LeaderLoop::end_term() {
  planner_.reset();
  prefetcher_.clear();
  homes_->clear();
  transport_controller_ = {};
  deployments_.reset();
  deps_.policies = {};
  deps_.nodes.end_term();
  deps_.volumes.end_term();
  deps_.dispatcher.end_term();
  deps_.proposer.resume_writes();
  log::info("this node is no longer the swarm leader", {{"node", deps_.node_id}});
}

Task<void> LeaderLoop::run_iteration() {
  // Users' writes wait during planning, because any write in between would invalidate the plan.
  co_await deps_.proposer.pause_writes();
  if (!deps_.raft.is_leader()) co_return;

  // next_command() consumes the observations, so keep a copy in case the command fails.
  const TaskStatusBuffer statuses = deps_.statuses;
  const NodeMonitor::Pending nodes = deps_.nodes.pending();
  const WallTime now = deps_.loop.wall_now();
  Command command = next_command(now);
  deps_.proposer.resume_writes();

  if (command.empty()) {
    // With nothing to commit, bring the Raft group in line with the nodes' roles, and wait for new input.
    scope_.spawn(deps_.membership.reconcile());
    (void)co_await deps_.wake.wait(deps_.loop, idle_timeout(now));
    co_await deps_.loop.sleep(kBatchDelay);
    co_return;
  }

  log_plan(store(), command);
  command.base_index = store().index;
  // commit() checks that the referenced secrets, configs and networks still exist. Plans need that too,
  // because a rollback can reference secrets again.
  const auto committed = co_await deps_.proposer.commit(std::move(command));
  if (committed) co_return;

  // Nothing is known to be committed, so the observations are put back for the next iteration.
  deps_.statuses.restore(statuses);
  deps_.nodes.restore(nodes);
  if (committed.error().code == Code::kConflict) {
    log::debug("a concurrent write invalidated the plan; planning again");
    co_return;
  }
  log::warn("failed to commit the leader's changes; retrying", {{"error", committed.error().message}});
  co_await deps_.loop.sleep(kCommitRetryDelay);
}

// Returns how long the loop may sleep without new input: until the planner's deadline or the next node
// timeout, and at most kMaxIdleTime.
Duration LeaderLoop::idle_timeout(WallTime now) const {
  const Duration timeout =
      next_plan_at_ ? std::clamp<Duration>(*next_plan_at_ - now, kBatchDelay, kMaxIdleTime) : kMaxIdleTime;
  return deps_.nodes.time_to_next_timeout(deps_.loop.now(), timeout);
}

// Restarts the nodes' grace period and the volume leases if the loop has not run for kMinStall. A stalled
// leader has missed heartbeats through no fault of the nodes. If it is still the leader, as the only manager
// always is, the nodes get the same time to reconnect as after an election.
void LeaderLoop::extend_grace_after_stall() {
  const MonoTime now = deps_.loop.now();
  const Duration pause = now - std::exchange(last_node_check_, now);
  if (pause < kMinStall) return;
  log::warn("the leader was stalled; waiting for the nodes to reconnect", {{"seconds", pause / 1s}});
  deps_.nodes.begin_term(now);
  deps_.volumes.begin_term(now);
}

// Returns the command of the first source that has one, in the order that leader_loop.h lists. It is empty if
// there is nothing to write.
Command LeaderLoop::next_command(WallTime now) {
  extend_grace_after_stall();
  Command observations;
  observations.time = now;
  deps_.statuses.drain_into(observations, store(), now);
  deps_.nodes.add_changes(observations, deps_.loop.now(), now,
                          [this](raft::Id id) { return raft_status(id); });
  if (observations.empty()) transport_controller_.add_changes(observations, store(), deps_.loop.now());
  if (!observations.empty()) return observations;

  deps_.drains.update(store(), deps_.loop.now());
  const AgentProgress agents{
      [this](const ClusterTask& task) { return deps_.drains.is_drained(task, deps_.loop.now()); },
      [this](const ClusterTask& task) { return prefetcher_.poll(task); }, &deps_.volumes,
      [this](const ClusterTask& task) { return prefetcher_.error(task); }, &deps_.facts};
  deps_.volumes.set_time(deps_.loop.now());
  planner_->on_volumes_observed(deps_.volumes.take_changes());
  Plan plan = planner_->plan(now, deps_.entropy, agents);
  next_plan_at_ = plan.deadline;
  if (!plan.command.empty()) return std::move(plan.command);
  Command step = run_deployments(now);
  return step.empty() ? plan_policies(now, agents) : std::move(step);
}

Command LeaderLoop::run_deployments(WallTime now) {
  Command command =
      deployments_->next_command({store(), deps_.entropy, now}, {deps_.facts, deps_.served_ports});
  if (const std::optional<WallTime> check = deployments_->next_check())
    next_plan_at_ = std::min(next_plan_at_.value_or(*check), *check);
  return command;
}

// Runs the label policies, such as autoscaling, and returns their changes.
// Returns an empty command if they have run within the last kPolicyInterval.
Command LeaderLoop::plan_policies(WallTime now, const AgentProgress& agents) {
  if (deps_.loop.now() < next_policy_run_) return {};
  next_policy_run_ = deps_.loop.now() + kPolicyInterval;
  scope_.spawn(resolve_followed_tag());

  Plan plan = planner_->plan_policies(now, deps_.entropy, [&](Draft& draft) {
    run_policies(draft, agents, deps_.policies, deps_.loop.now());
  });
  if (plan.deadline) {
    // The policies cannot run again before kPolicyInterval has passed, so waking earlier would be useless.
    const WallTime deadline = std::max(*plan.deadline, now + kPolicyInterval);
    next_plan_at_ = std::min(next_plan_at_.value_or(deadline), deadline);
  }
  return std::move(plan.command);
}

// A manager is reachable if it has responded recently and can write its log. One that has been silent since
// the election gets less time, so that the failed leader is reported as unreachable quickly.
NodeMonitor::RaftStatus LeaderLoop::raft_status(raft::Id id) const {
  const RaftNode& raft = deps_.raft;
  const MonoTime last_seen = raft.peers().last_seen(id);
  const Duration timeout = last_seen >= term_start_ ? 3s : 1s;
  const bool responds = deps_.loop.now() - last_seen < timeout;
  return {.is_member = raft.find_member(id) != nullptr,
          .is_reachable = id == raft.id() || (responds && raft.log_error(id).empty())};
}

// Looks up the digest of one image that is due under the label panal.follow-tag, and passes it to the
// TagFollower. Only one lookup runs at a time.
Task<void> LeaderLoop::resolve_followed_tag() {
  if (tag_lookup_ || !deps_.resolve_digest) co_return;
  TagFollower& follower = deps_.policies.tag_follower;
  const auto lookup = follower.next_lookup(store(), deps_.loop.wall_now(), deps_.loop.now());
  if (!lookup) co_return;

  tag_lookup_ = std::make_shared<CancelToken>();
  const auto digest = co_await deps_.resolve_digest(lookup->image, lookup->registry_auth, tag_lookup_);
  tag_lookup_.reset();
  follower.finish_lookup(lookup->image, digest);
  if (!digest)
    log::warn("failed to resolve a followed tag",
              {{"image", lookup->image}, {"error", digest.error().message}});
}

// Rotates the IPsec keys of encrypted overlay networks. It runs on every manager, but acts only on the
// leader. The time of the last rotation is in the store, so an election does not delay the next one.
Task<void> LeaderLoop::rotate_keys() {
  while (co_await sleep_unless_cancelled(deps_.loop, kKeyCheckInterval, stop_)) {
    if (!deps_.raft.is_leader()) continue;
    // The command is empty if no network is due, and proposing it then writes nothing.
    Command command = rotate_encryption_keys(store(), deps_.loop.wall_now(), deps_.entropy);
    if (const auto rotated = co_await deps_.proposer.propose(std::move(command)); !rotated)
      log::warn("failed to rotate the keys of encrypted networks", {{"error", rotated.error().message}});
  }
}

}  // namespace panal
