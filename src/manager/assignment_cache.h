// The leader's cache of the assignments for all nodes, kept as serialized rows. A write changes few rows, and
// each node receives only the rows that changed since its last update. The cache is not replicated; a new
// leader rebuilds it from the store.
//
// Each row belongs to a scope. A node reads "all" (managers and routing mesh), "node/ID" (its role and
// tasks), and the "network/ID", "secret/ID" and "config/ID" scopes that its tasks need. A scope is not sent
// while its head row, such as the role or the network itself, is missing. Every node that runs the HTTP
// ingress also reads "http" (routes and certificates).
#pragma once
#include "store/store.h"

namespace panal {

class AssignmentCache {
 public:
  using Touched = decltype(Store::touched);
  AssignmentCache() = default;
  AssignmentCache(const AssignmentCache&) = delete;  // Holds pointers to its own rows.
  AssignmentCache& operator=(const AssignmentCache&) = delete;

  // What one session has received so far.
  struct Cursor {
    std::string node_id;
    uint64_t sent_index = 0, generation = 0;
    std::set<std::string> scopes;
  };

  void rebuild(const Store& store);
  // Call this after each write, with the objects that it touched.
  void update(const Store& store, const Touched& touched);
  // Returns the serialized update that brings the cursor to `index`, the store's current index, or nullopt if
  // nothing has changed for the node. AssignmentView decodes it.
  std::optional<std::string> next_update(Cursor& cursor, uint64_t index);
  // Returns true if the next update may list all nodes, or hundreds of them.
  bool is_next_update_large(const Cursor& cursor);

  // The nodes that the writes since the last take_affected() affect. No other node has an update.
  struct Affected {
    bool all_nodes = false;
    bool node_list_changed = false;  // This also affects all nodes, but is not urgent.
    std::set<std::string> nodes;
  };
  Affected take_affected() { return std::exchange(affected_, {}); }

 private:
  struct Row {
    std::string bytes;      // A serialized message with only this row.
    size_t json_bytes = 0;  // The size of the JSON at the end of `bytes`; 0 for a tombstone.
    uint64_t changed_index = 0;
  };
  struct Scope {
    std::map<std::string, Row> rows;
    // Each row, by the index of its last change.
    std::map<std::pair<uint64_t, std::string>, const Row*> changes;
    uint64_t compacted_index = 0;  // Tombstones up to this index have been dropped.
    size_t tombstones = 0;
  };
  // The rows and subscriptions that were derived from one object of the store.
  struct Source {
    std::vector<std::pair<std::string, std::string>> row_keys;
    std::string node_scope;
    std::set<std::string> subscriptions;
  };

  void update_rows(const Store& store, Kind kind, const std::string& id);
  void update_cluster_rows(const Store& store, std::set<std::string>& tasks);
  void update_dependent_routes(const Store& store, const Touched& touched);
  void update_address_candidates(const Store& store, const Touched& touched);
  void update_http_access(const std::string& node_id, const Node* node);
  void set_row(uint64_t index, const std::string& scope, const std::string& key, const std::string& json);
  void subscribe(const std::string& node_scope, const std::string& scope);
  void unsubscribe(const std::string& node_scope, const std::string& scope);
  void mark_affected(const std::string& scope, const std::string& key);
  const std::string& global_rows();
  const std::string& global_changes(uint64_t sent_index);
  void compact();
  const Scope* find_readable(const std::string& scope) const;

  std::map<std::string, Scope> scopes_;
  std::map<std::pair<Kind, std::string>, Source> sources_;
  // By node scope: how many of its tasks need each scope.
  std::map<std::string, std::map<std::string, size_t>> subscriptions_;
  std::map<std::string, std::set<std::string>> subscribers_;  // The node IDs by scope.
  std::set<std::string> nodes_without_http_;                  // These must not receive its private keys.
  IngressSettings ingress_settings_;
  Affected affected_;
  // Caches for the "all" scope, which is the same for every node: all its rows, and the changes since one
  // index.
  std::string global_rows_;  // Empty if outdated.
  std::optional<std::pair<uint64_t, std::string>> global_changes_;
  // The scopes that have changed since the last compact().
  std::set<std::string> dirty_;
  // Counts the rebuilds. A cursor of an earlier generation starts over.
  uint64_t generation_ = 0;
  std::optional<LogDriver> log_driver_;  // The default for tasks.
  RestoreHolds restore_holds_;
  std::optional<FloatingAddress> floating_address_;
  std::vector<std::string> address_candidates_;  // Node IDs, by rank.
};

}  // namespace panal
