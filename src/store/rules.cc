#include "store/rules.h"

#include "model/ingress_attachment.h"

#include <algorithm>

namespace panal {

std::unexpected<Error> out_of_sequence() {
  return fail(Code::kInvalid, kOutOfSequence, "rpc error: code = Unknown desc = update out of sequence");
}

Result<> check_ports(const Store& store, const std::string& service_id,
                     const std::vector<PortConfig>& ports) {
  // Equal ports conflict only if at least one of them is an ingress port.
  const auto find_conflict = [&](const std::vector<PortConfig>& existing) -> const PortConfig* {
    for (const auto& t : existing)
      for (const auto& p : ports)
        if (p.published && t.published == p.published && t.protocol == p.protocol &&
            (t.mode == PublishMode::kIngress || p.mode == PublishMode::kIngress))
          return &t;
    return nullptr;
  };
  std::set<std::string> publishers;
  for (const auto& p : ports)
    if (p.published)
      for (const auto& id : store.indexes.services_by_port(Indexes::published_key(p))) publishers.insert(id);
  for (const auto& id : publishers) {
    if (id == service_id) continue;
    const Service& other = store.services.at(id);
    const PortConfig* conflict = find_conflict(other.ports);
    if (!conflict) conflict = find_conflict(other.spec.ports);  // Requested but not allocated yet.
    if (conflict)
      return fail(Code::kInvalid,
                  "rpc error: code = InvalidArgument desc = port '" + std::to_string(conflict->published) +
                      "' is already in use by service '" + other.spec.name + "' (" + id + ") as " +
                      (conflict->mode == PublishMode::kIngress ? "an ingress" : "a host-published") +
                      " port");
  }
  return {};
}

// Fails with the message `text` if an object other than `id` has the name.
static Result<> check_name_is_free(const Index& by_name, const std::string& name, const std::string& id,
                                   const std::string& text) {
  for (const auto& other : by_name(name))
    if (other != id) return fail(Code::kConflict, text);
  return {};
}

Result<> check_change(const Store& store, const Change& change) {
  // A change without an object is a deletion.
  if (!change.object) return {};
  const std::string exists = "rpc error: code = AlreadyExists desc = ";
  switch (change.kind) {
    case Kind::kNode: {
      // Only the demotion of a manager needs a check: another manager must remain.
      const auto current = store.nodes.find(change.id);
      if (current == store.nodes.end() || current->second.spec.role != NodeRole::kManager ||
          std::get<Node>(*change.object).spec.role == NodeRole::kManager)
        return {};
      for (const auto& [id, other] : store.nodes)
        if (id != change.id && other.spec.role == NodeRole::kManager) return {};
      return fail(
          Code::kInvalid,
          "rpc error: code = FailedPrecondition desc = attempting to demote the last manager of the swarm");
    }
    case Kind::kService: {
      const auto& s = std::get<Service>(*change.object);
      TRYV(check_name_is_free(
          store.indexes.services_by_name, s.spec.name, change.id,
          exists + "name conflicts with an existing object: service " + s.spec.name + " already exists"));
      return check_ports(store, change.id, s.spec.ports);
    }
    case Kind::kNetwork: {
      const std::string& name = std::get<ClusterNetwork>(*change.object).network.name;
      return check_name_is_free(store.indexes.networks_by_name, name, change.id,
                                "network with name " + name + " already exists");
    }
    case Kind::kSecret:
    case Kind::kConfig: {
      const std::string& name = std::get<SecretObject>(*change.object).name;
      return check_name_is_free(
          change.kind == Kind::kSecret ? store.indexes.secrets_by_name : store.indexes.configs_by_name, name,
          change.id, exists + std::string(panal::name_of(change.kind)) + " " + name + " already exists");
    }
    case Kind::kVolume: {
      // The caller's retry finds the volume that a concurrent request has created.
      const auto& volume = std::get<ClusterVolume>(*change.object);
      const ClusterVolume* other = store.volume_by_name(volume.name);
      if (!volume.is_removed && other && other->meta.id != change.id) return out_of_sequence();
      return {};
    }
    default:
      return {};
  }
}

const ClusterNetwork* find_network(const Store& store, const std::string& name) {
  if (const auto* n = store.network(name)) return n;
  const auto& by_name = store.indexes.networks_by_name(name);
  return by_name.empty() ? nullptr : store.network(*by_name.begin());
}

const ClusterNetwork* find_ingress(const Store& store) {
  const auto& ids = store.indexes.ingress_networks.members();
  return ids.empty() ? nullptr : store.network(*ids.begin());
}

const ClusterTask* find_task_using(const Store& store, const ClusterNetwork& network) {
  const auto is_attached = [&](const TaskNetwork& n) { return n.network_id == network.meta.id; };
  for (const auto& [id, t] : store.tasks) {
    if (is_terminal(t.status.state) || t.desired_state > TaskState::kRunning) continue;
    // A node's HTTP ingress proxy detaches by itself, and must not block the removal if its node is down.
    if (is_proxy_attachment(t)) continue;
    if ((is_attachment(t) || store.service(t.service_id)) && std::ranges::any_of(t.networks, is_attached))
      return &t;
  }
  return nullptr;
}

const Service* find_service_using(const Store& store, const ClusterNetwork& network) {
  // A spec may have the network's ID or its name. The service with the lowest ID is returned.
  const std::string* first = nullptr;
  for (const auto* target : {&network.meta.id, &network.network.name}) {
    const auto& ids = store.indexes.services_by_network(*target);
    // The name counts only if it resolves to this network. find_network() tries it as an ID first.
    if (ids.empty() || find_network(store, *target) != &network) continue;
    if (!first || *ids.begin() < *first) first = &*ids.begin();
  }
  return first ? store.service(*first) : nullptr;
}

}  // namespace panal
