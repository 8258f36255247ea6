#include "agent/volumes/snapshot_set.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

std::string tree_name(const SnapshotId& id) {
  return std::to_string(id.epoch) + "-" + std::to_string(id.number);
}

std::string tree_name(const KeptSnapshot& snapshot) { return tree_name(snapshot.id) + "." + snapshot.name; }

std::optional<SnapshotId> parse_tree_name(const std::string& name) {
  const auto parts = split(name, '-');
  if (parts.size() != 2) return std::nullopt;
  const auto epoch = parse_int(parts[0]);
  const auto number = parse_int(parts[1]);
  if (!epoch || !number) return std::nullopt;
  return SnapshotId{static_cast<uint64_t>(*epoch), static_cast<uint64_t>(*number)};
}

std::vector<std::string> SnapshotSet::take_unused(const std::set<std::string>& needed) {
  std::vector<std::string> unused;
  for (const std::string& tree : trees_)
    if (!needed.contains(tree) && !pinned_.contains(tree)) unused.push_back(tree);
  for (const std::string& tree : unused) trees_.erase(tree);
  return unused;
}

std::string SnapshotSet::find(const SnapshotId& id) const {
  // The unnamed tree sorts directly before the named ones.
  const std::string unnamed = tree_name(id);
  const auto first = trees_.lower_bound(unnamed);
  return first != trees_.end() && (*first == unnamed || first->starts_with(unnamed + ".")) ? *first : "";
}

std::string SnapshotSet::newest() const {
  const auto id_of = [](const std::string& tree) { return parse_tree_name(tree.substr(0, tree.find('.'))); };
  return trees_.empty() ? "" : *std::ranges::max_element(trees_, {}, id_of);
}

std::set<SnapshotId> SnapshotSet::unnamed() const {
  std::set<SnapshotId> ids;
  for (const std::string& tree : trees_)
    if (const auto id = parse_tree_name(tree)) ids.insert(*id);
  return ids;
}

}  // namespace panal
