#include "sim/paths/checker.h"

#include <fmt/core.h>

#include <algorithm>

#include "network/tunnel_address.h"

namespace panal::path_sim {

using wireguard::PathState;

static constexpr Duration kPingInterval = 250ms;
static constexpr Duration kPingTimeout = 1s;

void Checker::forget_links(int index) {
  std::erase_if(links_, [&](Pair pair) { return pair.first == index || pair.second == index; });
}

std::vector<Pair> Checker::live_pairs() const {
  const std::vector<int> live = swarm_.live_nodes();
  std::vector<Pair> pairs;
  for (const int a : live)
    for (const int b : live)
      if (a < b && swarm_.needs_path({a, b})) pairs.emplace_back(a, b);
  return pairs;
}

// Returns true if the endpoints of an earlier link are enough to restore it.
bool Checker::is_remembered(Pair pair) const {
  const auto is_fixed_and_public = [&](int index) {
    return !moved_.contains(index) && swarm_.internet().site_of(index) == Internet::kPublicSite;
  };
  const bool has_moved = moved_.contains(pair.first) || moved_.contains(pair.second);
  return links_.contains(pair) &&
         (!has_moved || is_fixed_and_public(pair.first) || is_fixed_and_public(pair.second));
}

std::vector<int> Checker::common_managers(Pair pair, const std::set<Pair>& links) const {
  std::vector<int> managers;
  for (const auto& [index, node] : swarm_.nodes)
    if (node.member.is_manager && links.contains(std::minmax(index, pair.first)) &&
        links.contains(std::minmax(index, pair.second)))
      managers.push_back(index);
  return managers;
}

// A manager that both nodes reach sends them each other's endpoints. It sees the outer endpoint of a node
// behind NAT only from another site, and that endpoint is needed unless one of the two is public.
bool Checker::can_be_introduced(Pair pair, const std::set<Pair>& links) const {
  const Internet& internet = swarm_.internet();
  const std::vector<int> managers = common_managers(pair, links);
  const int first_site = internet.site_of(pair.first);
  const int second_site = internet.site_of(pair.second);
  if (first_site == second_site || first_site == Internet::kPublicSite ||
      second_site == Internet::kPublicSite)
    return !managers.empty();
  const auto has_observer = [&](int site) {
    return std::ranges::any_of(managers, [&](int manager) { return internet.site_of(manager) != site; });
  };
  return has_observer(first_site) && has_observer(second_site);
}

std::set<Pair> Checker::expected_links() const {
  Internet& internet = swarm_.internet();
  std::vector<Pair> possible = live_pairs();
  std::erase_if(possible, [&](Pair pair) { return !internet.allows_link(pair.first, pair.second); });
  const auto is_public_manager = [&](int index) {
    return swarm_.is_manager(index) && internet.site_of(index) == Internet::kPublicSite;
  };

  std::set<Pair> links;
  for (const Pair& pair : possible)
    if (is_public_manager(pair.first) || is_public_manager(pair.second) || is_remembered(pair))
      links.insert(pair);

  // A node finds a manager on its LAN by multicast, unless another manager responds first.
  const auto finds_on_lan = [&](int index, int manager) {
    const auto has_other_manager = [&](Pair pair) {
      const int other = pair.first == index ? pair.second : pair.first;
      return (pair.first == index || pair.second == index) && swarm_.is_manager(other) && other != manager;
    };
    return swarm_.is_manager(manager) && internet.site_of(index) == internet.site_of(manager) &&
           std::ranges::none_of(possible, has_other_manager);
  };
  for (const auto& [a, b] : possible)
    if (finds_on_lan(a, b) || finds_on_lan(b, a)) links.emplace(a, b);

  for (size_t before = 0; std::exchange(before, links.size()) != links.size();)
    for (const Pair& pair : possible)
      if (!links.contains(pair) && can_be_introduced(pair, links)) links.insert(pair);
  return links;
}

std::string Checker::check_pair(Pair pair, const std::set<Pair>& links) {
  const auto [a, b] = pair;
  const int from_a = swarm_.device(a).carrier_of(b);
  const int from_b = swarm_.device(b).carrier_of(a);
  const bool is_direct = from_a == b && from_b == a;
  if (!is_direct && from_a != from_b)
    return fmt::format("n{} sends to n{} through n{}, which responds through n{}", a, b, from_a, from_b);
  if (!is_direct && links.contains(pair)) return fmt::format("n{} and n{} have no direct path", a, b);

  const auto is_attached = [&](int index) { return swarm_.encrypted_members.contains(index); };
  if (!is_direct && is_attached(a) && is_attached(b) && !is_attached(from_a) &&
      std::ranges::any_of(common_managers(pair, links), is_attached))
    return fmt::format("n{} and n{} use n{}, although a member of their network could relay", a, b, from_a);

  const std::string violation = check_report(a, b, from_a);
  return violation.empty() ? check_report(b, a, from_b) : violation;
}

std::string Checker::check_report(int from, int to, int carrier) {
  const auto path = swarm_.nodes.at(from).daemon->paths().path_to(swarm_.nodes.at(to).member.id);
  if (!path) return fmt::format("n{} does not know n{}", from, to);
  if (path->state == PathState::kIdle && swarm_.is_manager(from) && !swarm_.is_small()) return "";

  const auto& attached = swarm_.encrypted_members;
  const bool is_blocked = attached.contains(from) && attached.contains(to) && !attached.contains(carrier);
  const bool is_correct = carrier == to ? path->state == PathState::kDirect && !path->endpoint.empty()
                                        : path->state == PathState::kRelayed &&
                                              path->relay_id == swarm_.nodes.at(carrier).member.id;
  if (is_correct && is_blocked != path->blocked_vnis.empty()) return "";
  return fmt::format("n{} reports state {} for n{}, whose carrier is n{}: {}", from,
                     static_cast<int>(path->state), to, carrier, path->reason);
}

std::string Checker::check_device(int index) {
  Device& device = swarm_.device(index);
  if (device.is_forwarding != swarm_.is_manager(index))
    return fmt::format("n{} forwards against its role", index);
  for (const auto& [other, node] : swarm_.nodes) {
    const int carrier = device.carrier_of(other);
    if (carrier != 0 && carrier != other && !swarm_.is_manager(carrier))
      return fmt::format("n{} uses the worker n{} as a relay", index, carrier);
  }
  for (const TunnelPeerStatus& peer : device.peers()) {
    const auto has_key = [&](const auto& entry) {
      const Swarm::Node& node = entry.second;
      return node.is_member &&
             (node.member.public_key == peer.public_key || node.member.next_public_key == peer.public_key);
    };
    if (std::ranges::none_of(swarm_.nodes, has_key))
      return fmt::format("n{} still accepts the key {}", index, peer.public_key);
  }
  return "";
}

std::string Checker::check_once(const std::set<Pair>& links, const std::set<Pair>& paths) {
  for (const Pair& pair : paths)
    if (std::string violation = check_pair(pair, links); !violation.empty()) return violation;
  for (const int index : swarm_.live_nodes())
    if (std::string violation = check_device(index); !violation.empty()) return violation;

  for (const auto& [a, b] : live_pairs()) {
    if (swarm_.internet().allows_link(a, b)) continue;
    const auto path = swarm_.nodes.at(b).daemon->paths().path_to(swarm_.nodes.at(a).member.id);
    if (path && path->state == PathState::kDirect)
      return fmt::format("n{} reports a direct path to n{}", b, a);
  }
  return "";
}

std::string Checker::await_convergence(Duration limit) {
  const std::set<Pair> links = expected_links();
  std::set<Pair> paths = links;
  for (const Pair& pair : live_pairs())
    if (!common_managers(pair, links).empty()) paths.insert(pair);

  // The packets take a second, and the state must be correct before and after them.
  const MonoTime start = swarm_.now();
  for (;;) {
    swarm_.run_for(1s);
    std::string violation = check_once(links, paths);
    if (violation.empty()) violation = watch(paths, kPingInterval, 0);
    if (violation.empty()) violation = check_once(links, paths);
    if (violation.empty()) break;
    if (swarm_.now() - start > limit) return violation;
  }
  swarm_.trace("converged after " + format_go_duration(swarm_.now() - start));

  const auto is_missing = [&](Pair pair) {
    return swarm_.internet().allows_link(pair.first, pair.second) && !links.contains(pair);
  };
  settled_paths_ = std::ranges::any_of(live_pairs(), is_missing) ? links : paths;
  links_ = links;
  paths_ = std::move(paths);
  moved_.clear();
  return "";
}

std::string Checker::await_paths(const std::set<Pair>& pairs, Duration limit) {
  const MonoTime deadline = swarm_.now() + limit;
  for (;;) {
    std::string violation = watch(pairs, kPingInterval, 0);
    if (violation.empty() || swarm_.now() > deadline) return violation;
  }
}

std::string Checker::watch(const std::set<Pair>& pairs, Duration duration, int max_lost_per_pair) {
  std::map<Pair, int> lost;
  for (const MonoTime end = swarm_.now() + duration; swarm_.now() < end; swarm_.run_for(kPingInterval)) {
    for (const Pair& pair : pairs) {
      const Ip4 destination = *parse_ip4(tunnel_address(pair.second));
      swarm_.device(pair.first).echo(destination, kPingTimeout, [&lost, pair](std::optional<Duration> rtt) {
        if (!rtt) ++lost[pair];
      });
    }
  }
  swarm_.run_for(kPingTimeout);
  for (const auto& [pair, count] : lost)
    if (count > max_lost_per_pair)
      return fmt::format("n{} and n{} have lost {} packets", pair.first, pair.second, count);
  return "";
}

std::string Checker::check_idle_workers() {
  constexpr Duration kWindow = 30s;
  // A worker sends two probes to a manager every five seconds. The rest allows for keepalives and rekeying.
  constexpr uint64_t kMaxPacketsPerManager = 24;

  std::vector<int> managers;
  for (const auto& [index, node] : swarm_.nodes)
    if (node.is_member && node.member.is_manager) managers.push_back(index);
  const std::vector<int> live = swarm_.live_nodes();
  for (const int index : live) swarm_.device(index).sent_count = 0;
  swarm_.run_for(kWindow);

  for (const int index : live) {
    if (swarm_.is_manager(index)) continue;
    Device& device = swarm_.device(index);
    if (device.peers().size() != managers.size())
      return fmt::format("the idle worker n{} has {} peers", index, device.peers().size());
    const auto has_link = [&](int manager) { return links_.contains(std::minmax(index, manager)); };
    if (std::ranges::all_of(managers, has_link) &&
        device.sent_count > kMaxPacketsPerManager * managers.size())
      return fmt::format("the idle worker n{} has sent {} packets", index, device.sent_count);
  }
  return "";
}

}  // namespace panal::path_sim
