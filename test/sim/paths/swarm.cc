#include "sim/paths/swarm.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "network/tunnel_address.h"
#include "network/wireguard/membership.h"

namespace panal::path_sim {

Swarm::Swarm(sim::Random random, bool verbose)
    : random_(random),
      verbose_(verbose),
      loop_(timeline_, 0, &wall_offset_),
      internet_(loop_, random_.fork(1)) {
  timeline_.now += 1h;
  log::set_level(verbose ? log::Level::kInfo : log::Level::kError);
  log::set_sink([this](log::Level, std::string_view text) { trace(fmt::format("  {}", text)); });
  every_second();
}

Swarm::~Swarm() {
  verbose_ = false;
  for (auto& [index, node] : nodes) power_off(index);
  while (!killed_daemons_.empty()) run_for(1s);
  log::set_sink(nullptr);
}

void Swarm::run_for(Duration duration) {
  const MonoTime end = now() + duration;
  while (timeline_.step(end)) {
  }
}

void Swarm::trace(const std::string& text) const {
  if (verbose_)
    fmt::print("{:9.3f} {}\n", std::chrono::duration<double>(now().time_since_epoch() - 1h).count(), text);
}

int Swarm::add_node(int site) {
  const int index = static_cast<int>(nodes.size()) + 1;
  internet_.place(index, site);
  devices_.try_emplace(index, loop_, internet_, devices_, index, random_.fork(index));
  if (verbose_) {
    device(index).on_peer_update = [this, index](const TunnelPeer& peer) {
      trace(
          fmt::format("  n{} sets {} {} {}", index, peer.public_key, join(peer.allowed, ","), peer.endpoint));
    };
  }
  Node& node = nodes[index];
  node.device_key = fmt::format("key{}", index);
  node.member = {.id = fmt::format("n{}", index),
                 .index = static_cast<wireguard::NodeIndex>(index),
                 .public_key = node.device_key,
                 .address = format_ip4(internet_.address_of(index))};
  trace(fmt::format("n{} is at site {} with {}", index, site, node.member.address));
  return index;
}

void Swarm::start_daemon(int index) {
  Node& node = nodes.at(index);
  if (node.daemon) return;
  trace(fmt::format("n{} starts its daemon", index));
  node.is_powered = true;
  device(index).open(node.device_key);
  node.daemon = std::make_unique<Daemon>(loop_, device(index), random_.fork(index));
  report_address(index);
  node.daemon->start(topology_of(index), node.saved_endpoints);
}

void Swarm::stop_daemon(int index) {
  Node& node = nodes.at(index);
  if (!node.daemon) return;
  trace(fmt::format("n{} stops its daemon", index));
  if (auto endpoints = node.daemon->paths().endpoints(); !endpoints.empty())
    node.saved_endpoints = std::move(endpoints);
  node.daemon->kill();
  killed_daemons_.push_back(std::move(node.daemon));
}

void Swarm::power_off(int index) {
  stop_daemon(index);
  trace(fmt::format("n{} is powered off", index));
  nodes.at(index).is_powered = false;
  device(index).power_off();
}

void Swarm::move(int index, int site) {
  internet_.place(index, site);
  trace(fmt::format("n{} moves to site {} with {}", index, site, format_ip4(internet_.address_of(index))));
  report_address(index);
  publish();
}

void Swarm::report_address(int index) {
  // Public hosts do not share a subnet.
  const int prefix = internet_.site_of(index) == Internet::kPublicSite ? 32 : 24;
  const std::string address = fmt::format("{}/{}", format_ip4(internet_.address_of(index)), prefix);
  if (const auto& daemon = nodes.at(index).daemon)
    daemon->paths().set_local_addresses({"127.0.0.1/8", address});
}

void Swarm::switch_key(int index, const std::string& key) {
  Node& node = nodes.at(index);
  trace(fmt::format("n{} switches to {}", index, key));
  node.device_key = key;
  if (!node.daemon) return;
  device(index).open(key);
  node.daemon->paths().set_topology(topology_of(index));
}

void Swarm::publish() {
  for (auto& [index, node] : nodes) {
    if (node.member.is_manager && internet_.site_of(index) == Internet::kPublicSite)
      node.member.address = format_ip4(internet_.address_of(index));
    loop_.call_after(random_.between(1ms, 500ms), [this, index] {
      const Node& receiver = nodes.at(index);
      if (receiver.daemon && receiver.is_member) receiver.daemon->paths().set_topology(topology_of(index));
    });
  }
}

wireguard::Topology Swarm::topology_of(int index) const {
  wireguard::Topology topology{.self = static_cast<wireguard::NodeIndex>(index),
                               .relay = static_cast<wireguard::NodeIndex>(relay)};
  for (const auto& [other, node] : nodes) {
    if (!node.is_member) continue;
    topology.members.push_back(node.member);
    if (other == index) topology.members.back().public_key = node.device_key;
  }
  if (encrypted_members.contains(index))
    topology.encrypted_networks = {
        {.vni = 4097, .members = {encrypted_members.begin(), encrypted_members.end()}}};
  return topology;
}

std::vector<int> Swarm::live_nodes() const {
  std::vector<int> live;
  for (const auto& [index, node] : nodes)
    if (node.is_member && node.is_powered) live.push_back(index);
  return live;
}

bool Swarm::is_small() const {
  const size_t count = std::ranges::count_if(nodes, [](const auto& entry) { return entry.second.is_member; });
  return count <= wireguard::Membership::kSmallSwarmSize;
}

bool Swarm::needs_path(Pair pair) const {
  return is_manager(pair.first) || is_manager(pair.second) || traffic.contains(pair) || is_small();
}

void Swarm::every_second() {
  std::erase_if(killed_daemons_, [](const auto& daemon) { return daemon->has_exited(); });
  for (const auto& [a, b] : traffic) {
    if (nodes.at(a).daemon) nodes.at(a).daemon->paths().note_traffic({tunnel_address(b)});
    if (nodes.at(b).daemon) nodes.at(b).daemon->paths().note_traffic({tunnel_address(a)});
  }
  for (const auto& [index, node] : nodes)
    if (node.daemon && node.is_member && node.daemon->paths().is_isolated()) announce_on_lan(index);
  loop_.call_after(1s, [this] { every_second(); });
}

// The members at the node's site respond to its multicast query.
void Swarm::announce_on_lan(int index) {
  const int site = internet_.site_of(index);
  if (site == Internet::kPublicSite) return;
  for (const auto& [other, node] : nodes)
    if (other != index && node.daemon && node.is_member && internet_.site_of(other) == site)
      nodes.at(index).daemon->paths().add_address_hint(node.member.id,
                                                       format_ip4(internet_.address_of(other)));
}

}  // namespace panal::path_sim
