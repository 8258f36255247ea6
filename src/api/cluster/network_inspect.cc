#include "api/cluster/network_inspect.h"

#include <algorithm>

namespace panal {

static std::string without_mask(const std::string& address) { return address.substr(0, address.find('/')); }

// The task's address there; empty when it is not on the network, or does not run.
static std::string address_on(const ClusterTask& t, const std::string& network_id) {
  if (t.status.state != TaskState::kRunning) return "";
  const auto place = std::ranges::find(t.networks, network_id, &TaskNetwork::network_id);
  return place == t.networks.end() ? "" : without_mask(place->address);
}

static std::string address_of(const Store& store, const std::string& node_id) {
  const Node* n = store.node(node_id);
  return n ? n->address : "";
}

JsonArray peers_on(const Store& store, const std::string& network_id) {
  std::set<std::string> nodes;
  for (const auto& [id, t] : store.tasks)
    if (!address_on(t, network_id).empty()) nodes.insert(t.node_id);
  JsonArray out;
  for (const auto& id : nodes)
    out.push_back(JsonObject{{"Name", id.substr(0, 12)}, {"IP", address_of(store, id)}});
  return out;
}

static JsonObject empty_service(const Store& store, const std::string& service_id,
                                const std::string& network_id) {
  JsonObject out{{"VIP", "<nil>"}, {"Ports", JsonArray{}}, {"LocalLBIndex", 0}, {"Tasks", JsonArray{}}};
  const Service* s = store.service(service_id);
  if (!s) return out;
  for (const auto& vip : s->vips)
    if (vip.network_id == network_id) out["VIP"] = without_mask(vip.address);
  const ClusterNetwork* network = store.network(network_id);
  if (!network || !network->network.ingress) return out;
  JsonArray ports;
  for (const auto& p : s->ports)
    if (p.mode == "ingress")
      ports.push_back(
          Json("Target: " + std::to_string(p.target) + ", Publish: " + std::to_string(p.published)));
  out["Ports"] = ports;
  return out;
}

JsonObject services_on(const Store& store, const std::string& network_id) {
  JsonObject out;
  for (const auto& [id, t] : store.tasks) {
    const std::string address = address_on(t, network_id);
    if (address.empty()) continue;
    const bool plain = is_attachment(t);
    const std::string service = plain ? "" : t.service_name;
    if (!out.contains(service)) out[service] = empty_service(store, t.service_id, network_id);
    const std::string slot = t.slot ? std::to_string(t.slot) : t.node_id;
    out[service].get_object()["Tasks"].get_array().push_back(
        JsonObject{{"Name", plain ? t.service_name : t.service_name + "." + slot + "." + id},
                   {"EndpointID", id},
                   {"EndpointIP", address},
                   {"Info", JsonObject{{"Host IP", address_of(store, t.node_id)}}}});
  }
  return out;
}

}  // namespace panal
