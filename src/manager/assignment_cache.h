// What the leader tells its nodes, kept as rows next to the store: each write touches few rows, each node is
// sent those that changed since it was last told. Nothing here is replicated; a new leader builds its own
// board.
//
// A row stands in a scope, and a node reads the scopes that concern it: "all" (managers, routing mesh),
// "node/ID" (its role and tasks), "network/ID", "secret/ID" and "config/ID" (of its tasks). A scope whose
// head is missing (the role, the network itself) is not read.
#pragma once
#include "store/store.h"

namespace panal {

class AssignmentCache {
 public:
  using Touched = decltype(Store::touched);
  AssignmentCache() = default;
  AssignmentCache(const AssignmentCache&) = delete;  // it points into itself
  AssignmentCache& operator=(const AssignmentCache&) = delete;

  /// One session of a node: what it has been told.
  struct Cursor {
    std::string node_id;
    uint64_t sent_index = 0, generation = 0;
    std::set<std::string> scopes;
  };

  void rebuild(const Store& store);
  /// After each write, with what it touched.
  void update(const Store& store, const Touched& touched);
  /// What the reader does not know yet, for AssignmentView; nullopt when that is nothing. `index`: of the
  /// store the board follows.
  std::optional<std::string> next_update(Cursor& cursor, uint64_t index);
  /// Whether that may be long: the reader hears of all nodes, or of hundreds.
  bool is_next_update_large(const Cursor& cursor);

  /// Whom the writes since the last call concern: only they have news.
  struct Affected {
    bool all_nodes = false;
    bool all_nodes_deferred = false;  // of nodes that came, went or have another address
    std::set<std::string> nodes;
  };
  Affected take_affected() { return std::exchange(affected_, {}); }

 private:
  struct Row {
    std::string bytes;      // as it is sent: a message that holds this row alone
    size_t json_bytes = 0;  // its text, at the end of them; 0: it is gone
    uint64_t changed_index = 0;
  };
  struct Scope {
    std::map<std::string, Row> rows;
    std::map<std::pair<uint64_t, std::string>, const Row*> changes;  // each row once, by its last change
    uint64_t compacted_index = 0;  // rows that went before this index are forgotten
    size_t tombstones = 0;
  };
  struct Source {
    std::vector<std::pair<std::string, std::string>> row_keys;
    std::string node_scope;
    std::set<std::string> subscriptions;
  };

  void update_rows(const Store& store, Kind kind, const std::string& id);
  void update_cluster_rows(const Store& store, std::set<std::string>& tasks);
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
  std::map<std::string, std::map<std::string, size_t>>
      subscriptions_;  // node scope -> scopes its tasks need, and how many do
  std::map<std::string, std::set<std::string>> subscribers_;  // scope -> nodes whose tasks need it
  Affected affected_;
  // Of "all", for everybody who is to be told the same: all its rows, and what has changed since an index.
  std::string global_rows_;  // empty: to be made anew
  std::optional<std::pair<uint64_t, std::string>> global_changes_;
  std::set<std::string> dirty_;
  uint64_t generation_ = 0;
  std::optional<LogDriver> log_driver_;  // of tasks without one of their own
};

}  // namespace panal
