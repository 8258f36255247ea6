// What names what in a store, so that nobody walks a whole table to find it. Follows from the tables alone:
// apply() keeps it, and it is never stored.
#pragma once
#include <map>
#include <set>
#include <string>

#include "model/cluster.h"

namespace panal {

enum class Kind { kNode, kService, kTask, kNetwork, kSecret, kConfig, kCluster };

/// Ids of objects, by something that they name.
class Index {
 public:
  using Ids = std::set<std::string>;
  const Ids& operator()(const std::string& key) const;
  const std::map<std::string, Ids>& all() const { return ids_; }
  void add(const std::string& key, const std::string& id) { ids_[key].insert(id); }
  void remove(const std::string& key, const std::string& id);
  void merge(Index& other);

 private:
  std::map<std::string, Ids> ids_;
};

struct Indexes {
  PANAL_RECORD(Indexes);
  Index tasks_by_service, tasks_by_node;  // by service ("": attachments), by node
  Index draining_tasks;                   // tasks that are wanted, but out of the endpoint tables; by service
  Index services_by_name, networks_by_name, secrets_by_name, configs_by_name;
  Index services_by_port;     // services by published_key(): given to them, or asked for by number
  Index services_by_network;  // services by network, as their specs name it: by id or name
  Index services_by_secret, services_by_config;  // services by id
  Index nodes_by_raft_id;                        // by raft_id in decimal
  Index ingress_networks;                        // networks, under ""
  Index services_by_label;  // services by their labels that ask something of the swarm: "panal.*"
  Index replacement_tasks;  // tasks that are to take the place of another one, under ""

  static std::string published_key(const PortConfig& port);

  template <class T>
  void add(Kind kind, const std::string& id, const T& object) {
    for_each_key(kind, object, [&](Index& index, const std::string& key) { index.add(key, id); });
  }
  template <class T>
  void remove(Kind kind, const std::string& id, const T& object) {
    for_each_key(kind, object, [&](Index& index, const std::string& key) { index.remove(key, id); });
  }
  void merge(Indexes& other);

 private:
  using Visit = std::function<void(Index&, const std::string& key)>;
  void for_each_key(Kind kind, const Node& node, const Visit& visit);
  void for_each_key(Kind kind, const Service& service, const Visit& visit);
  void for_each_key(Kind kind, const ClusterTask& task, const Visit& visit);
  void for_each_key(Kind kind, const ClusterNetwork& network, const Visit& visit);
  void for_each_key(Kind kind, const SecretObject& object, const Visit& visit);
};

}  // namespace panal
