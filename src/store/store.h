// The replicated state of the swarm: one table per kind of object, changed only by commands. apply() is
// deterministic, so every manager has the same tables at the same index. IDs, times and random choices are
// part of the command.
//
// A plan is a command that the leader has computed itself, for example to schedule tasks.
#pragma once
#include <map>
#include <set>
#include <variant>

#include "base/record.h"
#include "base/result.h"
#include "model/cluster.h"
#include "store/indexes.h"

namespace panal {

using Object = std::variant<Node, Service, ClusterTask, ClusterNetwork, SecretObject, HostCertificate,
                            CertificateIssuer, ClusterVolume, StackHistory, StoredObject, ClusterSettings>;
std::string_view name_of(Kind);
bool from_name(std::string_view, Kind&);

// Writes or removes one whole object. A change with a `base_version` (0 for a new object) succeeds only if
// the object still has that version and the rules in rules.h hold. Most writes by users have one, as do a few
// by the leader, such as key rotations. Command::remove() sets none, and the changes of a plan have none.
struct Change {
  Kind kind = Kind::kNode;
  std::string id;
  std::optional<Object> object;  // nullopt removes the object.
  std::optional<uint64_t> base_version;
};

// A set of changes that is applied atomically.
struct Command {
  PANAL_RECORD(Command);
  WallTime time;
  std::vector<Change> changes;
  // Set for a plan of the leader. The command fails if the store has moved past this index.
  std::optional<uint64_t> base_index;
  Author author;
  std::optional<DeploymentTransition> transition;
  std::vector<StackObservation> stack_observations;
  std::optional<QueueChange> queue_change;
  std::vector<HomeChange> home_changes;
  void put(Kind kind, Object object, std::optional<uint64_t> base_version = std::nullopt);
  void remove(Kind kind, std::string id);
  bool empty() const {
    return changes.empty() && !transition && stack_observations.empty() && !queue_change &&
           home_changes.empty();
  }
};
std::string encode(const Command& command);
Result<Command> decode_command(const std::string& bytes);

// The previous value of an object that was written or removed.
struct Replaced {
  Kind kind = Kind::kNode;
  std::string id;
  std::optional<Object> before;  // nullopt for a new object.
  WallTime time;                 // Of the write; zero if unknown.
};

class StoreSnapshotSource;
// Is notified before each write, and after all tables have been replaced.
class StoreObserver {
 public:
  virtual ~StoreObserver() = default;
  virtual void before_write(Kind kind, const std::string& id) = 0;
  virtual void on_replaced() = 0;
};
// A pointer that copies and assignments leave unchanged, so that a copy of the store has no observers.
template <class T>
struct NonCopiedPointer {
  T* target = nullptr;
  NonCopiedPointer() = default;
  NonCopiedPointer(const NonCopiedPointer&) {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): it copies nothing
  NonCopiedPointer& operator=(const NonCopiedPointer&) { return *this; }
};

class Store {
 public:
  PANAL_RECORD(Store);
  std::map<std::string, Node> nodes;
  std::map<std::string, Service> services;
  std::map<std::string, ClusterTask> tasks;
  std::map<std::string, ClusterNetwork> networks;
  std::map<std::string, SecretObject> secrets, configs;
  std::map<std::string, HostCertificate> certificates;
  std::map<std::string, CertificateIssuer> issuers;  // Empty, or only kCertificateIssuerId.
  std::map<std::string, ClusterVolume> volumes;
  std::map<std::string, StackHistory> stacks;  // By name. See stack_recorder.h.
  ObjectTable objects;                         // Read them with object_table().
  ClusterSettings cluster;
  uint64_t index = 0;

  // Applies the command at `index`. On an error, only the index changes.
  Result<> apply(uint64_t index, const Command& command);
  // Serializes the index and all tables as JSON.
  std::string snapshot() const;
  // Replaces the whole state with the result of snapshot(), and rebuilds the indexes. On an error, the store
  // is unchanged.
  Result<> restore(const std::string& data);
  // Returns a copy on which commands can be tried. It lacks the tasks, which are most of a large store, and
  // the table `objects`.
  Store copy_without_tasks() const;
  // Marks all tables as replaced in `touched`, and notifies the observer.
  void touch_all();
  // Returns a hash that is equal on all managers at the same index. Tests use it to compare stores.
  uint64_t hash() const;

  // Maintained by apply() and restore().
  Indexes indexes;
  ObjectTable objects_in_documents;

  NonCopiedPointer<StoreSnapshotSource> snapshot_source;
  NonCopiedPointer<StoreObserver> observer;

  // The IDs that apply() has touched, by kind. RaftNode takes them after each command, so that the dispatcher
  // can update the affected assignments. The ID "*" stands for the whole table.
  std::map<Kind, std::set<std::string>> touched;
  // The objects that the last apply() or restore() replaced, except tasks and cluster settings. A restore()
  // also omits certificates and issuers, and the first one lists nothing. Cluster events and the certificate
  // controller of the HTTP ingress read it.
  std::vector<Replaced> replaced;
  std::string replaced_by;  // The user who wrote them, if any.

  const Node* node(const std::string& id) const { return find(nodes, id); }
  const Service* service(const std::string& id) const { return find(services, id); }
  const ClusterTask* task(const std::string& id) const { return find(tasks, id); }
  const ClusterNetwork* network(const std::string& id) const { return find(networks, id); }
  const ClusterVolume* volume(const std::string& id) const { return find(volumes, id); }
  const ClusterVolume* volume_by_name(const std::string& name) const {
    const auto& ids = indexes.volumes_by_name(name);
    return ids.empty() ? nullptr : volume(*ids.begin());
  }
  const HostCertificate* certificate(const std::string& host) const { return find(certificates, host); }
  const CertificateIssuer* issuer() const { return find(issuers, kCertificateIssuerId); }
  // Returns the users and the objects of backups and alerts, in whichever form the swarm stores them.
  const ObjectTable& object_table() const { return objects.empty() ? objects_in_documents : objects; }

 private:
  template <class T>
  static const T* find(const std::map<std::string, T>& table, const std::string& id) {
    auto it = table.find(id);
    return it == table.end() ? nullptr : &it->second;
  }
  Meta* find_meta(Kind kind, const std::string& id);
  template <class T>
  void record_replaced(const std::map<std::string, T>& table, const Change& change, WallTime time);
};

// Returns the nodes, networks, secrets, configs, volumes, services and stored objects that differ between
// the two stores.
std::vector<Replaced> differences(const Store& before, const Store& after);

}  // namespace panal
