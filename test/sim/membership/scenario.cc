#include "sim/membership/scenario.h"

#include <fmt/format.h>

#include "node/unlock_key.h"
#include "sim/world.h"
#include "store/rules.h"
#include "swarm/control/swarm_settings.h"

namespace panal::membership_sim {
namespace {

using sim::SimNode;
using sim::SimWorld;

enum class Operation {
  kInit,
  kJoinAsWorker,
  kJoinAsManager,
  kRestore,
  kLeaveAsWorker,
  kLeaveAsManager,
  kPromote,
  kDemote,
  kRecover,
  kUnlock,
};
constexpr uint64_t kOperationCount = std::to_underlying(Operation::kUnlock) + 1;
constexpr uint64_t kMaxDiskCalls = 150;  // Of one operation.
constexpr Duration kOperationTimeout = 40s;
constexpr int kMaxRepetitions = 3;
// The indices of the nodes. The first three are managers.
constexpr int kFollower = 1, kWorker = 3, kSpare = 4;

class Story {
 public:
  Story(SimWorld& world, Operation operation)
      : world_(world), operation_(operation), node_(world.node(subject())) {}

  // Each returns the problem, or an empty string.
  std::string prepare();
  std::string interrupt(uint64_t disk_call);
  std::string finish();
  std::string lose_power();
  std::string leave();

 private:
  int subject() const;
  bool enters() const { return operation_ <= Operation::kRestore; }
  bool leaves() const {
    return operation_ == Operation::kLeaveAsWorker || operation_ == Operation::kLeaveAsManager;
  }
  bool changes_role() const { return operation_ == Operation::kPromote || operation_ == Operation::kDemote; }
  NodeRole final_role() const;
  SwarmNode& swarm() const { return node_.process->swarm; }
  bool is_done() const;
  bool wait_until_done();

  void send(SimNode& node, Task<Result<>> request);
  Task<void> await_response(Task<Result<>> request);
  bool wait_for_responses() {
    return world_.run_until([this] { return open_requests_ == 0; }, kOperationTimeout);
  }
  void begin_operation();
  Task<Result<>> create_swarm();
  Task<Result<>> change_role(ManagerPtr leader);
  Task<Result<>> enable_autolock(SimNode& leader);
  JoinOptions join_options();
  bool fail_join_in_background();

  SimWorld& world_;
  const Operation operation_;
  SimNode& node_;
  std::string unlock_key_;
  std::string backup_;
  int open_requests_ = 0;
};

int Story::subject() const {
  if (enters()) return kSpare;
  return operation_ == Operation::kLeaveAsWorker || operation_ == Operation::kPromote ? kWorker : kFollower;
}

NodeRole Story::final_role() const {
  const bool is_worker = operation_ == Operation::kJoinAsWorker || operation_ == Operation::kDemote;
  return is_worker ? NodeRole::kWorker : NodeRole::kManager;
}

bool Story::is_done() const {
  if (!node_.process || open_requests_ > 0) return false;
  const membership::Phase phase = swarm().state().phase;
  if (leaves()) return phase == membership::Phase::kInactive;
  if (phase != membership::Phase::kActive || !swarm().is_connected() || node_.role() != final_role())
    return false;
  const ManagerPtr manager = node_.manager();
  if (final_role() == NodeRole::kWorker) return !manager && !node_.process->vault->requires_unlock_key();
  return manager && manager->is_voter() && manager->store().node(node_.node_id());
}

// Meanwhile, systemd restarts the daemon, and the user unlocks it.
bool Story::wait_until_done() {
  const auto poll = [this] {
    world_.restart(node_.index);
    if (swarm().is_locked() && open_requests_ == 0) send(node_, swarm().driver().unlock(unlock_key_));
    return is_done();
  };
  return world_.run_until(poll, kOperationTimeout);
}

// ---- Requests

void Story::send(SimNode& node, Task<Result<>> request) {
  node.process->scope.spawn(await_response(std::move(request)));
}

Task<void> Story::await_response(Task<Result<>> request) {
  ++open_requests_;
  if (const Result<> result = co_await std::move(request); !result)
    world_.note("refused: " + result.error().message);
  --open_requests_;
}

Task<Result<>> Story::create_swarm() {
  InitOptions options;
  options.transport = world_.shape.transport;
  options.force_new_cluster = operation_ == Operation::kRecover;
  MembershipDriver& driver = swarm().driver();
  CO_TRYV(
      co_await (operation_ == Operation::kRestore ? driver.restore(options, backup_) : driver.init(options)));
  co_return Result<>{};
}

// Like a user, this repeats an update that has raced with another change of the node.
Task<Result<>> Story::change_role(ManagerPtr leader) {
  for (int repetitions = 0;; ++repetitions) {
    Node node = *leader->store().node(node_.node_id());
    node.spec.role = final_role();
    Command command;
    command.put(Kind::kNode, node, node.meta.version);
    const Result<> result = co_await leader->propose(std::move(command));
    if (result || !result.error().is(kOutOfSequence) || repetitions == kMaxRepetitions) co_return result;
  }
}

Task<Result<>> Story::enable_autolock(SimNode& leader) {
  const ManagerPtr manager = leader.manager();
  control::SwarmUpdate update = control::unchanged_swarm(manager->store());
  update.autolock = true;
  update.spare_unlock_key = unlock_key_ = make_unlock_key(leader.process->entropy);
  CO_TRY(Command command,
         control::update_swarm({manager->store(), leader.process->entropy, world_.true_time()}, update));
  co_return co_await manager->propose(std::move(command));
}

JoinOptions Story::join_options() {
  const SimNode& manager = world_.node(0);
  JoinOptions options;
  options.token = manager.process->swarm.ca().join_token(manager.manager()->store().cluster, final_role());
  options.remotes = {world_.network.ip(manager.index) + ":2377"};
  return options;
}

void Story::begin_operation() {
  if (changes_role()) return send(*world_.leader(), change_role(world_.leader()->manager()));
  if (leaves()) return send(node_, swarm().driver().leave(/*force=*/true));
  if (operation_ == Operation::kUnlock) return send(node_, swarm().driver().unlock(unlock_key_));
  const bool joins = operation_ == Operation::kJoinAsWorker || operation_ == Operation::kJoinAsManager;
  send(node_, joins ? swarm().driver().join(join_options()) : create_swarm());
}

// Lets a join with a wrong token time out, and then reach the manager.
bool Story::fail_join_in_background() {
  JoinOptions options = join_options();
  options.token.back() = options.token.back() == 'a' ? 'b' : 'a';
  world_.network.cut(node_.index, 0, true);
  send(node_, swarm().driver().join(std::move(options)));
  wait_for_responses();
  world_.network.heal();
  return world_.run_until([this] { return !swarm().state().join_error.empty(); }, kOperationTimeout);
}

// ---- The story

std::string Story::prepare() {
  if (!world_.bootstrap()) return "the cluster failed to start";
  if (operation_ == Operation::kUnlock || world_.random.chance(0.3)) {
    send(*world_.leader(), enable_autolock(*world_.leader()));
    world_.run_for(8s);  // The managers also renew their certificates.
  }
  world_.run_for(1s);
  if (enters() && world_.random.chance(0.3) && !fail_join_in_background())
    return "a wrong token was not reported";

  if (operation_ == Operation::kRestore) backup_ = world_.leader()->manager()->store().snapshot();
  if (operation_ == Operation::kRestore || operation_ == Operation::kRecover)
    for (const int manager : {0, 1, 2})
      if (manager != node_.index) world_.crash(manager, SimWorld::Crash::kMachine);
  if (operation_ == Operation::kUnlock) {
    world_.crash(node_.index, SimWorld::Crash::kProcess);
    world_.restart(node_.index);
  }
  return "";
}

std::string Story::interrupt(uint64_t disk_call) {
  const uint64_t fault = world_.random.below(3);
  world_.note(fmt::format("---- operation {}, with fault {} at disk call {}", std::to_underlying(operation_),
                          fault, disk_call));
  if (fault == 0)
    node_.files->fail_after(disk_call);
  else
    world_.crash_after(node_.index, fault == 1 ? SimWorld::Crash::kProcess : SimWorld::Crash::kMachine,
                       disk_call);

  const uint64_t first_call = node_.files->call_count();
  begin_operation();
  const auto has_failed = [this] {
    return !node_.process || (node_.files->errors > 0 && open_requests_ == 0);
  };
  if (!world_.run_until([&] { return is_done() || has_failed(); }, kOperationTimeout))
    return "the operation has neither finished nor met the fault";
  node_.files->heal();
  const uint64_t calls = node_.files->call_count() - first_call;
  return has_failed() || calls <= kMaxDiskCalls ? "" : fmt::format("kMaxDiskCalls is below {}", calls);
}

std::string Story::finish() {
  for (int repetitions = 0; !wait_until_done(); ++repetitions) {
    if (changes_role() || repetitions == kMaxRepetitions) return "the operation does not finish";
    if (!wait_for_responses()) return "a request gets no response";
    if (enters()) send(node_, swarm().driver().leave(/*force=*/true));
    if (!wait_for_responses()) return "a leave gets no response";
    begin_operation();
  }
  return "";
}

std::string Story::lose_power() {
  const auto keeps_raft_state = [this] {
    return node_.is_member() && node_.role() == NodeRole::kWorker &&
           !node_.files->list("/swarm/raft")->empty();
  };
  const bool disk_has_failed = node_.files->errors > 0;
  if (keeps_raft_state() && !disk_has_failed) return "a worker keeps the Raft state";
  if (leaves() && disk_has_failed) return "";  // The disk may have kept identity.json.
  const std::string node_id = node_.node_id();
  world_.crash(node_.index, SimWorld::Crash::kMachine);
  if (!wait_until_done() || node_.node_id() != node_id) return "the result has not survived a power loss";
  return keeps_raft_state() ? "a worker has Raft state after a restart" : "";
}

std::string Story::leave() {
  if (leaves()) return "";
  send(node_, swarm().driver().leave(/*force=*/true));
  if (!wait_for_responses() || node_.is_member() || node_.manager()) return "the node does not leave";
  world_.run_for(5s);
  return node_.files->list("/swarm")->empty() ? "" : "files remain after leaving";
}

}  // namespace

std::string run_seed(uint64_t seed, const sim::RunOptions& options) {
  sim::ClusterShape shape{.managers = 3, .workers = 1, .spares = 1};
  if (sim::Random(seed).chance(0.3)) shape.transport = TransportKind::kWireGuard;
  std::optional<SimWorld> world(std::in_place, seed, shape, options.verbose);
  Story story(*world, static_cast<Operation>(seed % kOperationCount));

  std::string problem = story.prepare();
  if (problem.empty()) problem = story.interrupt(seed / kOperationCount % kMaxDiskCalls);
  if (problem.empty()) problem = story.finish();
  // A restart forgets a failed join, so some seeds leave without one.
  if (problem.empty() && world->random.chance(0.7)) problem = story.lose_power();
  if (problem.empty()) problem = story.leave();
  if (!problem.empty()) world->violate(problem);

  std::string violation = world->violation();
  if (!violation.empty() && !options.verbose)
    for (const std::string& line : world->trace()) fmt::print(stderr, "{}\n", line);
  world.reset();  // This ends the story's open requests.
  return violation;
}

}  // namespace panal::membership_sim
