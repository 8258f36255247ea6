#include "store/indexes.h"

#include <algorithm>

namespace panal {

PANAL_RECORD_MEMBERS(Indexes);

const Index::Ids& Index::operator()(const std::string& key) const {
  static const Ids kNone;
  const auto it = ids_.find(key);
  return it == ids_.end() ? kNone : it->second;
}

void Index::remove(const std::string& key, const std::string& id) {
  const auto it = ids_.find(key);
  if (it == ids_.end()) return;
  it->second.erase(id);
  if (it->second.empty()) ids_.erase(it);
}

void Index::merge(Index& other) {
  for (auto& [key, ids] : other.ids_) ids_[key].merge(ids);
}

std::string Indexes::published_key(const PortConfig& p) {
  return p.protocol + "/" + std::to_string(p.published);
}

// These overloads call `visit` for each index that lists the object, with the object's key in that index.
void Indexes::for_each_key(Kind, const Node& n, const Visit& visit) {
  if (n.raft_id != 0) visit(nodes_by_raft_id, std::to_string(n.raft_id));
  // A path is never the name of a volume, so bind mounts share the index.
  for (const auto* uses : {&n.local_volumes, &n.bind_mounts})
    for (const auto& use : *uses) visit(nodes_by_local_volume, use.volume);
}

void Indexes::for_each_key(Kind, const Service& s, const Visit& visit) {
  visit(services_by_name, s.spec.name);
  if (const std::string stack = stack_of(s.spec.labels); !stack.empty()) visit(services_by_stack, stack);
  // The spec's ports count too, so that a port conflicts with other services even before it is allocated.
  for (const auto* ports : {&s.ports, &s.spec.ports})
    for (const auto& p : *ports)
      if (p.published) visit(services_by_port, published_key(p));
  for (const auto& n : s.spec.task.networks) visit(services_by_network, n.target);
  if (s.spec.task.joins_http_network) visit(services_by_network, kHttpIngressNetwork);
  for (const auto& r : s.spec.task.container.secrets) visit(services_by_secret, r.id);
  for (const auto& r : s.spec.task.container.configs) visit(services_by_config, r.id);
  for (const auto& mount : s.spec.task.container.mounts)
    if (mount.type == "volume" && !mount.source.empty()) visit(services_by_volume, mount.source);
  constexpr std::string_view kExtensionPrefix = "panal.";
  for (auto label = s.spec.labels.lower_bound(std::string(kExtensionPrefix));
       label != s.spec.labels.end() && label->first.starts_with(kExtensionPrefix); ++label)
    visit(services_by_label, label->first);
  // With Traefik's exposedByDefault, its other labels imply this one.
  const auto traefik = s.spec.labels.lower_bound("traefik.");
  if (traefik != s.spec.labels.end() && traefik->first.starts_with("traefik."))
    visit(services_by_label, "traefik.enable");
  const bool is_rebalancing = s.rebalance && s.rebalance->completed == WallTime{};
  if (is_rebalancing) visit(services_by_label, "panal.rebalance");  // A manual rebalance needs no label.
}

void Indexes::for_each_key(Kind, const ClusterTask& t, const Visit& visit) {
  visit(tasks_by_service, t.service_id);
  if (!t.node_id.empty()) visit(tasks_by_node, t.node_id);
  // Task states are ordered, so a desired state up to kRunning means that no shutdown has been requested.
  if (!t.serving && t.desired_state <= TaskState::kRunning) visit(draining_tasks, t.service_id);
  if (!t.replaces.empty() && t.desired_state <= TaskState::kRunning && !is_terminal(t.status.state))
    visit(replacement_tasks, "");
}

void Indexes::for_each_key(Kind, const ClusterNetwork& n, const Visit& visit) {
  visit(networks_by_name, n.network.name);
  if (n.network.ingress) visit(ingress_networks, "");
}

void Indexes::for_each_key(Kind kind, const SecretObject& o, const Visit& visit) {
  visit(kind == Kind::kSecret ? secrets_by_name : configs_by_name, o.name);
}

void Indexes::for_each_key(Kind, const ClusterVolume& v, const Visit& visit) {
  if (!v.is_removed) visit(volumes_by_name, v.name);
  for (const auto& node_id : member_nodes(v)) visit(volumes_by_node, node_id);
}

void Indexes::for_each_key(Kind, const StackHistory& history, const Visit& visit) {
  if (history.active_deployment())
    visit(deploying_stacks, "");
  else if (!history.has_services() && history.queue.empty())
    visit(removed_stacks, "");
  if (!history.queue.empty() || std::ranges::any_of(history.deployments, &StackDeployment::is_open))
    visit(watched_stacks, "");
}

void Indexes::merge(Indexes& other) {
  tasks_by_service.merge(other.tasks_by_service);
  tasks_by_node.merge(other.tasks_by_node);
  draining_tasks.merge(other.draining_tasks);
  services_by_name.merge(other.services_by_name);
  networks_by_name.merge(other.networks_by_name);
  secrets_by_name.merge(other.secrets_by_name);
  configs_by_name.merge(other.configs_by_name);
  services_by_port.merge(other.services_by_port);
  services_by_network.merge(other.services_by_network);
  services_by_secret.merge(other.services_by_secret);
  services_by_config.merge(other.services_by_config);
  nodes_by_raft_id.merge(other.nodes_by_raft_id);
  nodes_by_local_volume.merge(other.nodes_by_local_volume);
  services_by_volume.merge(other.services_by_volume);
  volumes_by_name.merge(other.volumes_by_name);
  volumes_by_node.merge(other.volumes_by_node);
  ingress_networks.merge(other.ingress_networks);
  services_by_label.merge(other.services_by_label);
  replacement_tasks.merge(other.replacement_tasks);
  services_by_stack.merge(other.services_by_stack);
  deploying_stacks.merge(other.deploying_stacks);
  removed_stacks.merge(other.removed_stacks);
  watched_stacks.merge(other.watched_stacks);
}

}  // namespace panal
