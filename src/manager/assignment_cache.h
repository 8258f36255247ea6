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

class Board {
 public:
  using Touched = decltype(Store::touched);
  Board() = default;
  Board(const Board&) = delete;  // it points into itself
  Board& operator=(const Board&) = delete;

  /// One session of a node: what it has been told.
  struct Reader {
    std::string node_id;
    uint64_t sent = 0, generation = 0;
    std::set<std::string> scopes;
  };

  void rebuild(const Store& store);
  /// After each write, with what it touched.
  void update(const Store& store, const Touched& touched);
  /// What the reader does not know yet, for AssignmentView; nullopt when that is nothing. `index`: of the
  /// store the board follows.
  std::optional<std::string> news(Reader& reader, uint64_t index);
  /// Whether that may be long: the reader hears of all nodes, or of hundreds.
  bool has_much_for(const Reader& reader);

  /// Whom the writes since the last call concern: only they have news.
  struct Concerned {
    bool everyone = false;
    bool everyone_in_time = false;  // of nodes that came, went or have another address
    std::set<std::string> nodes;
  };
  Concerned take_concerned() { return std::exchange(concerned_, {}); }

 private:
  struct Row {
    std::string bytes;      // as it is sent: a message that holds this row alone
    size_t json_bytes = 0;  // its text, at the end of them; 0: it is gone
    uint64_t changed = 0;
  };
  struct Scope {
    std::map<std::string, Row> rows;
    std::map<std::pair<uint64_t, std::string>, const Row*> changes;  // each row once, by its last change
    uint64_t since = 0;  // rows that went before this index are forgotten
    size_t gone = 0;
  };
  struct Source {
    std::vector<std::pair<std::string, std::string>> places;
    std::string node_scope;
    std::set<std::string> needs;
  };

  void derive(const Store& store, Kind kind, const std::string& id);
  void follow_cluster(const Store& store, std::set<std::string>& tasks);
  void set(uint64_t index, const std::string& scope, const std::string& key, const std::string& json);
  void need(const std::string& node_scope, const std::string& scope);
  void need_no_more(const std::string& node_scope, const std::string& scope);
  void note_concerned(const std::string& scope, const std::string& key);
  const std::string& all_rows();
  const std::string& all_changes(uint64_t sent);
  void tidy();
  const Scope* readable(const std::string& scope) const;

  std::map<std::string, Scope> scopes_;
  std::map<std::pair<Kind, std::string>, Source> sources_;
  std::map<std::string, std::map<std::string, size_t>>
      needs_;  // node scope -> scopes its tasks need, and how many do
  std::map<std::string, std::set<std::string>> readers_;  // scope -> nodes whose tasks need it
  Concerned concerned_;
  // Of "all", for everybody who is to be told the same: all its rows, and what has changed since an index.
  std::string all_;  // empty: to be made anew
  std::optional<std::pair<uint64_t, std::string>> all_changes_;
  std::set<std::string> dirty_;
  uint64_t generation_ = 0;
  std::optional<LogDriver> log_driver_;  // of tasks without one of their own
};

}  // namespace panal
