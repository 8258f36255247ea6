// The secondary indexes of the store, which let lookups avoid scanning a table. They are derived from the
// tables: Store::apply() maintains them, and they are never persisted.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>

#include "model/certificates.h"
#include "model/cluster.h"
#include "model/cluster_volume.h"
#include "model/stack.h"

namespace panal {

// Snapshots hold the tables in this order, and end with the cluster settings.
enum class Kind {
  kNode,
  kService,
  kTask,
  kNetwork,
  kSecret,
  kConfig,
  kCertificate,
  kIssuer,
  kVolume,
  kStack,  // Derived from other changes, and never part of a command.
  kObject,
  kCluster
};

// Maps a key to the IDs of the objects that have it.
class Index {
 public:
  using Ids = std::set<std::string>;
  const Ids& operator()(const std::string& key) const;
  // For an index that is a plain set, which keeps all IDs under the empty key.
  const Ids& members() const { return (*this)(""); }
  const std::map<std::string, Ids>& all() const { return ids_; }
  void add(const std::string& key, const std::string& id) { ids_[key].insert(id); }
  void remove(const std::string& key, const std::string& id);
  // Moves the IDs of `other` into this index.
  void merge(Index& other);

 private:
  std::map<std::string, Ids> ids_;
};

struct Indexes {
  PANAL_RECORD(Indexes);
  Index tasks_by_service, tasks_by_node;  // Attachments have the service "".
  Index draining_tasks;                   // Tasks that should run but no longer serve, by service.
  Index services_by_name, networks_by_name, secrets_by_name, configs_by_name;
  Index services_by_port;     // By published_key(), whether allocated or requested.
  Index services_by_network;  // By the ID or name in the spec.
  Index services_by_secret, services_by_config;
  Index nodes_by_raft_id;  // The key is decimal.
  // By each name in Node::local_volumes, and each path in Node::bind_mounts.
  Index nodes_by_local_volume;
  Index services_by_volume;  // By the name of each named volume, whatever its driver.
  Index volumes_by_name;     // Excludes the volumes that are being removed.
  Index volumes_by_node;     // By member_nodes().
  Index ingress_networks;    // A plain set.
  // By label key, only for "panal.*" and "traefik.enable". A service in a one-time rebalance is listed under
  // "panal.rebalance" even without that label.
  Index services_by_label;
  // A plain set of the tasks that are about to replace another task. Rebalancing waits until it is empty.
  Index replacement_tasks;
  Index services_by_stack;
  // Plain sets of the stacks with an active deployment, and of the others that have no service left.
  Index deploying_stacks, removed_stacks;
  Index watched_stacks;  // a plain set of those with an open deployment or a queue

  // Returns the port's key in `services_by_port`, such as "tcp/8080".
  static std::string published_key(const PortConfig& port);

  template <class T>
  void add(Kind kind, const std::string& id, const T& object) {
    for_each_key(kind, object, [&](Index& index, const std::string& key) { index.add(key, id); });
  }
  template <class T>
  void remove(Kind kind, const std::string& id, const T& object) {
    for_each_key(kind, object, [&](Index& index, const std::string& key) { index.remove(key, id); });
  }
  // Moves the entries of `other` into these indexes. A snapshot is assembled from its chunks in this way.
  void merge(Indexes& other);

 private:
  using Visit = std::function<void(Index&, const std::string& key)>;
  void for_each_key(Kind kind, const Node& node, const Visit& visit);
  void for_each_key(Kind kind, const Service& service, const Visit& visit);
  void for_each_key(Kind kind, const ClusterTask& task, const Visit& visit);
  void for_each_key(Kind kind, const ClusterNetwork& network, const Visit& visit);
  void for_each_key(Kind kind, const SecretObject& object, const Visit& visit);
  void for_each_key(Kind kind, const ClusterVolume& volume, const Visit& visit);
  void for_each_key(Kind kind, const StackHistory& history, const Visit& visit);
  void for_each_key(Kind, const HostCertificate&, const Visit&) {}
  void for_each_key(Kind, const CertificateIssuer&, const Visit&) {}
  void for_each_key(Kind, const StoredObject&, const Visit&) {}
};

}  // namespace panal
