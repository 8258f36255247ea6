// The snapshots of one copy that the pool holds. Each is a directory tree, which is known by its name.
#pragma once
#include <set>

#include "agent/volumes/data_version.h"

namespace panal {

// The tree name of a named snapshot starts with its ID, so a name is never reused for other data.
std::string tree_name(const SnapshotId& id);
std::string tree_name(const KeptSnapshot& snapshot);
// Returns the ID from the tree name of an unnamed snapshot.
std::optional<SnapshotId> parse_tree_name(const std::string& name);

class SnapshotSet {
 public:
  // Keeps a tree in the pool while something reads or writes it. It must not outlive the set.
  class Pin {
   public:
    Pin(SnapshotSet& set, const std::string& tree) : set_(set), entry_(set.pinned_.insert(tree)) {}
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;
    ~Pin() { set_.pinned_.erase(entry_); }

   private:
    SnapshotSet& set_;
    std::multiset<std::string>::iterator entry_;
  };

  void reset(const std::vector<std::string>& trees) { trees_ = {trees.begin(), trees.end()}; }
  void add(std::string tree) { trees_.insert(std::move(tree)); }
  // Returns false if there was no such tree.
  bool forget(const std::string& tree) { return trees_.erase(tree) > 0; }
  // Forgets and returns the trees that are neither needed nor pinned. The caller removes them from the pool.
  std::vector<std::string> take_unused(const std::set<std::string>& needed);

  bool contains(const std::string& tree) const { return trees_.contains(tree); }
  // Returns any tree with this snapshot's data, or an empty string.
  std::string find(const SnapshotId& id) const;
  // Returns the tree with the highest snapshot ID, or an empty string.
  std::string newest() const;
  std::set<SnapshotId> unnamed() const;

 private:
  std::set<std::string> trees_;
  std::multiset<std::string> pinned_;
};

}  // namespace panal
