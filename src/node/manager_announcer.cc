#include "node/manager_announcer.h"

#include <algorithm>

#include "base/backoff.h"

namespace panal {

// The leader first needs a moment to notice which sessions have ended.
static constexpr Duration kFirstRoundDelay = 300ms;
static constexpr Duration kMaxRoundInterval = 4s;
static constexpr Duration kAnnounceTimeout = 2s;
static constexpr size_t kMaxConcurrentCalls = 64;
// Only the leader's first round after a move calls all nodes. Later rounds find those that were off.
static constexpr size_t kMaxTargetsPerRound = 16;

bool ManagerAnnouncer::has_work() const {
  const Membership& membership = deps_.identity.membership();
  return enabled_ && !deps_.stop.is_cancelled() && membership.has_moved &&
         membership.role == NodeRole::kManager;
}

void ManagerAnnouncer::start() {
  enabled_ = true;
  restarted_ = true;
  wake_.notify(deps_.loop);
  reconcile();
}

void ManagerAnnouncer::reconcile() {
  if (has_work() && !std::exchange(running_, true)) deps_.background.spawn(run());
}

void ManagerAnnouncer::stop() {
  enabled_ = false;
  saved_nodes_.reset();
  wake_.notify(deps_.loop);
}

// A round of calls is skipped while the node's manager is not running.
Task<void> ManagerAnnouncer::run() {
  Backoff interval(kFirstRoundDelay, kMaxRoundInterval);
  while (has_work()) {
    if (std::exchange(restarted_, false)) interval.reset();
    if (co_await wake_.wait(deps_.loop, interval.next_delay(), &deps_.stop))
      continue;  // start() or stop() was called.
    if (!has_work() || !deps_.host.manager()) continue;

    std::vector<std::string> targets = next_targets();
    Scope calls;
    for (size_t i = std::min(targets.size(), kMaxConcurrentCalls); i > 0; --i)
      calls.spawn(announce_to_each(targets));
    co_await calls.join();
  }
  running_ = false;
}

// Returns the addresses and ports to call in the next round.
std::vector<std::string> ManagerAnnouncer::next_targets() {
  Manager& manager = *deps_.host.manager();
  const Membership& membership = deps_.identity.membership();
  std::vector<std::string> targets;
  const auto add = [&](const Node* node) {
    if (node && node->meta.id != membership.node_id && !node->address.empty())
      targets.push_back(HostPort{node->address, kPeerPort}.text());
  };

  // A former leader's nodes still wait for it at its old address, so a follower also has one round.
  const bool is_first_round =
      std::exchange(last_round_address_, membership.manager_address()) != membership.manager_address();
  if (manager.replica().leader_id() == 0 || (is_first_round && !manager.replica().is_leader())) {
    // Without a leader, the store may be empty or outdated.
    if (!saved_nodes_) saved_nodes_ = deps_.agent.saved_tables().value_or(Assignments{}).mesh_nodes;
    for (const Node& node : *saved_nodes_) add(&node);
  } else {
    saved_nodes_.reset();
  }
  if (manager.is_leader()) {
    for (const std::string& id : manager.node_monitor().disconnected_nodes()) add(manager.store().node(id));
    // The leader's first round after a move is not limited to kMaxTargetsPerRound.
    if (!targets.empty() && announced_address_ != membership.manager_address()) {
      announced_address_ = membership.manager_address();
      return targets;
    }
  }

  if (targets.size() <= kMaxTargetsPerRound) return targets;
  // A manager without a leader always calls the same first half, so that the managers meet at those nodes.
  const size_t fixed = manager.is_leader() ? 0 : kMaxTargetsPerRound / 2;
  // The rest of the list rotates, so that successive rounds reach all nodes.
  const auto first = targets.begin() + static_cast<ptrdiff_t>(fixed);
  std::rotate(first, first + static_cast<ptrdiff_t>(next_target_ % (targets.size() - fixed)), targets.end());
  next_target_ += kMaxTargetsPerRound - fixed;
  targets.resize(kMaxTargetsPerRound);
  return targets;
}

// Sends this manager's location to the targets until none is left, and records the locations that they
// return. Several of these coroutines consume the same list.
Task<void> ManagerAnnouncer::announce_to_each(std::vector<std::string>& targets) {
  while (!targets.empty() && has_work()) {
    const auto location = deps_.locator.own_location();
    if (!location) break;
    const std::string target = std::move(targets.back());
    targets.pop_back();

    const auto response = co_await deps_.transport.call(target, kAnnounceMethod,
                                                        encode(std::vector{*location}), kAnnounceTimeout);
    if (!response || !has_work()) continue;  // A later round calls the node again.
    if (const auto others = decode_manager_locations(*response))
      for (const ManagerLocation& other : *others) deps_.locator.learn_unless_in_contact(other);
  }
}

}  // namespace panal
