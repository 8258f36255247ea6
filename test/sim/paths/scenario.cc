#include "sim/paths/scenario.h"

#include <fmt/core.h>

#include <algorithm>

#include "network/wireguard/membership.h"
#include "sim/paths/checker.h"

namespace panal::path_sim {

namespace {

constexpr int kRoundCount = 6;
// A failed link is detected within 8 s, and a link that has failed repeatedly is held back for up to 20 s.
// Links that depend on each other come up one after the other.
constexpr Duration kConvergenceLimit = 60s;
constexpr Duration kSessionIdleTime = 6min;
// A daemon learns a peer's new NAT mapping after the peer's next packet, at its next read of the device.
constexpr Duration kEndpointSaveDelay = 26s;
constexpr Duration kWireGuardSessionLifetime = 3min;

class Scenario {
 public:
  Scenario(uint64_t seed, bool verbose) : random_(seed), swarm_(random_.fork(1), verbose), checker_(swarm_) {}
  std::string run();

 private:
  void create_swarm();
  std::string converge();
  std::string run_round();
  // Each of the next five injects one fault, and checks what that fault must not disturb.
  std::string restart_daemons();
  std::string reboot_beside_stopped_daemon();
  std::string power_off_relay();
  std::string restore_direct_path();
  std::string rotate_key();
  // These are combined at random, and only convergence is checked.
  void disturb_network();
  void disturb_node();
  void change_membership();

  int any_site() { return random_.between(0, swarm_.internet().site_count() - 1); }
  int any_node() {
    std::vector<int> live = swarm_.live_nodes();
    return random_.pick(live);
  }
  std::string new_key() { return fmt::format("key-{}", ++key_count_); }
  void power_off(int index);
  void choose_relay();

  sim::Random random_;
  Swarm swarm_;
  Checker checker_;
  std::optional<MonoTime> nat_changed_at_;
  int key_count_ = 0;
};

void Scenario::create_swarm() {
  for (int i = random_.between(1, 3); i > 0; --i) {
    const bool has_random_ports = random_.chance(0.35);
    const int site = swarm_.internet().add_site(has_random_ports ? Nat::kRandomPorts : Nat::kStablePorts);
    swarm_.trace(fmt::format("site {} has {} ports", site, has_random_ports ? "random" : "stable"));
  }
  const int small_size = wireguard::Membership::kSmallSwarmSize;
  const int size = random_.chance(0.06) ? small_size + random_.between(0, 2) : random_.between(3, 6);
  const int manager_count = random_.between(1, 3);
  for (int i = 1; i <= size; ++i) {
    swarm_.add_node(i == 1 && random_.chance(0.8) ? Internet::kPublicSite : any_site());
    swarm_.nodes.at(i).member.is_manager = i <= manager_count;
    if (random_.chance(0.5)) swarm_.encrypted_members.insert(i);
  }
  for (int i = size / 2; i > 0; --i) {
    const int a = random_.between(1, size - 1);
    swarm_.traffic.emplace(a, random_.between(a + 1, size));
  }
  swarm_.relay = 1;
  swarm_.trace(fmt::format("the first {} nodes are managers", manager_count));
  for (int i = 1; i <= size; ++i) {
    swarm_.start_daemon(i);
    swarm_.run_for(random_.between(0ms, 300ms));
  }
}

std::string Scenario::run() {
  create_swarm();
  std::string violation = converge();
  for (int round = 0; round < kRoundCount && violation.empty(); ++round) {
    violation = run_round();
    if (violation.empty()) violation = converge();
  }
  if (!violation.empty() || swarm_.is_small()) return violation;

  swarm_.trace("the traffic stops");
  swarm_.traffic.clear();
  swarm_.run_for(kSessionIdleTime);
  return checker_.check_idle_workers();
}

std::string Scenario::converge() {
  if (swarm_.internet().has_loss()) {
    // A late packet from an old endpoint makes WireGuard return to it, so the fault lasts until all arrive.
    swarm_.internet().set_loss(0);
    swarm_.run_for(Internet::kMaxExtraDelay);
  }
  for (const int index : swarm_.live_nodes()) swarm_.start_daemon(index);
  return checker_.await_convergence(kConvergenceLimit);
}

std::string Scenario::run_round() {
  switch (random_.below(12)) {
    case 0:
      return restart_daemons();
    case 1:
      return reboot_beside_stopped_daemon();
    case 2:
      return power_off_relay();
    case 3:
      return restore_direct_path();
    case 4:
      return rotate_key();
    default:
      break;
  }
  for (int i = random_.between(1, 3); i > 0; --i) {
    const uint64_t kind = random_.below(5);
    if (kind < 2)
      disturb_network();
    else if (kind < 4)
      disturb_node();
    else
      change_membership();
    swarm_.run_for(random_.between(0s, random_.chance(0.5) ? 1s : 8s));
  }
  return "";
}

std::string Scenario::restart_daemons() {
  const std::set<int> restarted{any_node(), any_node()};
  for (const int index : restarted) {
    swarm_.stop_daemon(index);
    swarm_.loop().call_after(random_.between(1ms, 4s), [this, index] { swarm_.start_daemon(index); });
  }
  return checker_.watch(checker_.settled_paths(), 8s, 0);
}

std::string Scenario::reboot_beside_stopped_daemon() {
  const int stopped = any_node();
  const int rebooted = any_node();
  // The stopped node cannot follow if its relay changes, or if the other has forgotten it.
  if (stopped == rebooted || swarm_.is_manager(rebooted) || !swarm_.is_small()) return "";
  const Pair pair = std::minmax(stopped, rebooted);
  if (!checker_.settled_paths().contains(pair)) return "";

  // With an outdated saved endpoint, the path returns only when the other kernel renews its session.
  const bool may_be_outdated = nat_changed_at_ && swarm_.now() < *nat_changed_at_ + kEndpointSaveDelay;
  swarm_.stop_daemon(stopped);
  swarm_.power_off(rebooted);
  swarm_.run_for(random_.between(1s, 10s));
  swarm_.start_daemon(rebooted);
  return checker_.await_paths({pair}, may_be_outdated ? kWireGuardSessionLifetime : kConvergenceLimit);
}

// The relay is also the leader, so no manager chooses another one.
std::string Scenario::power_off_relay() {
  if (swarm_.live_nodes().size() < 3) return "";
  const int relay = swarm_.relay;
  std::set<Pair> direct = checker_.links();
  std::erase_if(direct, [&](Pair pair) { return pair.first == relay || pair.second == relay; });
  power_off(relay);
  return checker_.watch(direct, 10s, 0);
}

// The switch from the relay to the direct path may lose only the packets that are in flight.
std::string Scenario::restore_direct_path() {
  std::vector<Pair> pairs(checker_.links().begin(), checker_.links().end());
  std::erase_if(pairs,
                [&](Pair pair) { return swarm_.is_manager(pair.first) || swarm_.is_manager(pair.second); });
  if (pairs.empty()) return "";
  const Pair pair = random_.pick(pairs);
  swarm_.trace(fmt::format("n{} and n{} are blocked", pair.first, pair.second));
  swarm_.internet().block(pair.first, pair.second);
  if (std::string violation = converge(); !violation.empty()) return violation;

  swarm_.trace("the block ends");
  swarm_.internet().unblock(pair.first, pair.second);
  if (!checker_.settled_paths().contains(pair)) return "";
  return checker_.watch({pair}, 15s, 2);
}

std::string Scenario::rotate_key() {
  const int index = any_node();
  wireguard::Member& member = swarm_.nodes.at(index).member;
  member.next_public_key = new_key();
  swarm_.publish();
  swarm_.run_for(2s);
  swarm_.switch_key(index, member.next_public_key);
  // The paths must return before the leader has recorded the switch, because it may need them for that.
  std::string violation = checker_.await_paths(checker_.links(), 10s);
  member.public_key = std::exchange(member.next_public_key, "");
  swarm_.publish();
  return violation;
}

void Scenario::disturb_network() {
  Internet& internet = swarm_.internet();
  const int site = random_.between(1, internet.site_count() - 1);
  const uint64_t kind = random_.below(5);
  if (kind == 0) {
    swarm_.trace("the network loses packets");
    internet.set_loss(random_.between(5, 70) / 100.0);
  } else if (kind == 1) {
    const int a = any_node();
    const int b = any_node();
    swarm_.trace(fmt::format("n{} and n{} are blocked", a, b));
    if (a != b) internet.block(a, b);
  } else if (kind == 2) {
    swarm_.trace("all blocks end");
    internet.unblock_all();
  } else {
    swarm_.trace(fmt::format("site {} gets {}", site, kind == 3 ? "a new public address" : "new ports"));
    nat_changed_at_ = swarm_.now();
    if (kind == 3)
      internet.change_public_address(site);
    else
      internet.restart_router(site);
    for (const auto& [index, node] : swarm_.nodes)
      if (internet.site_of(index) == site) checker_.note_moved(index);
  }
}

void Scenario::disturb_node() {
  const int index = any_node();
  switch (random_.below(7)) {
    case 0:
      swarm_.stop_daemon(index);
      break;
    case 1:
      power_off(index);
      swarm_.run_for(random_.between(0s, 5s));
      swarm_.start_daemon(index);
      break;
    case 2:
      for (const auto& [other, node] : swarm_.nodes)
        if (node.is_member) swarm_.start_daemon(other);
      break;
    case 3:
      if (const auto& daemon = swarm_.nodes.at(index).daemon) daemon->fail_updates(random_.between(1, 3));
      break;
    default:
      swarm_.move(index, any_site());
      checker_.note_moved(index);
  }
}

void Scenario::change_membership() {
  const int index = any_node();
  Swarm::Node& node = swarm_.nodes.at(index);
  const uint64_t kind = random_.below(5);
  if (kind == 0) {
    swarm_.start_daemon(swarm_.add_node(any_site()));
  } else if (kind == 1) {
    node.member.public_key = new_key();
    swarm_.switch_key(index, node.member.public_key);
  } else if (kind == 2 && index != swarm_.relay) {
    node.member.is_manager = !node.member.is_manager;
    swarm_.trace(fmt::format("n{} becomes a {}", index, node.member.is_manager ? "manager" : "worker"));
    if (!swarm_.is_small()) checker_.forget_links(index);
  } else if (kind == 3 && index != swarm_.relay && swarm_.live_nodes().size() > 2) {
    // The node keeps running and keeps its old topology.
    swarm_.trace(fmt::format("n{} is removed", index));
    node.is_member = false;
    node.member.is_manager = false;
  } else {
    choose_relay();
  }
  swarm_.publish();
}

void Scenario::power_off(int index) {
  swarm_.power_off(index);
  if (!swarm_.is_small()) checker_.forget_links(index);
}

void Scenario::choose_relay() {
  const int index = any_node();
  if (!swarm_.is_manager(index)) return;
  swarm_.trace(fmt::format("n{} becomes the relay", index));
  swarm_.relay = index;
}

// The only manager is at home, behind a router that forwards its port. A laptop that has been home must find
// it from outside: it has either joined through the public address, or been told that address at home.
// The server beside the manager must not take the forwarded port by looking for the laptop.
std::string roam_from_home(sim::Random random, bool verbose) {
  Swarm swarm(random.fork(1), verbose);
  Checker checker(swarm);
  const int home = swarm.internet().add_site(Nat::kFirstKeepsPort);
  const int cafe = swarm.internet().add_site(random.chance(0.5) ? Nat::kRandomPorts : Nat::kStablePorts);
  const std::string router = format_ip4(swarm.internet().public_address(home));
  const bool joins_at_home = random.chance(0.5);
  const int manager = swarm.relay = swarm.add_node(home);
  const int laptop = swarm.add_node(joins_at_home ? home : cafe);
  const int server = swarm.add_node(home);
  swarm.internet().forward_port(manager);
  swarm.nodes.at(manager).member.is_manager = true;
  if (joins_at_home) swarm.nodes.at(manager).member.public_addresses = {router};
  for (const int node : {manager, laptop, server}) swarm.start_daemon(node);
  if (!joins_at_home) swarm.nodes.at(laptop).daemon->paths().add_address_hint("n1", router);

  const std::set<Pair> pairs{{manager, laptop}, {laptop, server}};
  std::string violation = checker.await_paths(pairs, kConvergenceLimit);
  for (const int site : {home, cafe}) {
    if (!violation.empty()) break;
    swarm.run_for(kEndpointSaveDelay);
    swarm.power_off(laptop);
    swarm.run_for(1min);  // The NAT mappings expire.
    swarm.move(laptop, site);
    swarm.start_daemon(laptop);
    violation = checker.await_paths(pairs, kConvergenceLimit);
  }
  return violation.empty() ? "" : "a laptop does not find the manager at home: " + violation;
}

}  // namespace

std::string run_seed(uint64_t seed, bool verbose) {
  const std::string violation = Scenario(seed, verbose).run();
  return violation.empty() ? roam_from_home(sim::Random(seed), verbose) : violation;
}

}  // namespace panal::path_sim
