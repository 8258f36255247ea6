#include "recovery/backups/loss_report.h"

#include <algorithm>
#include <set>

#include "recovery/backups/item_records.h"

namespace panal {

// Each comparison reads from the target.
static constexpr size_t kMaxCandidatesPerItem = 4;

static bool has_files(const BackupItem& item) {
  return item.is_per_node() && !item.is_node_image && item.has_data();
}

static bool share_an_owner(const BackupItem& a, const BackupItem& b) {
  return std::ranges::find_first_of(a.owners, b.owners) != a.owners.end();
}

std::vector<SuccessorCandidate> find_successor_candidates(const BackupManifest& previous,
                                                          const BackupManifest& manifest) {
  std::set<std::pair<std::string, bool>> known;  // the IDs that had files, and whether they had vanished
  for (const BackupItem& item : previous.items)
    if (has_files(item)) known.emplace(item.id, item.has_vanished());
  const auto is_new = [&known](const BackupItem& item) {
    return !known.contains({item.id, item.has_vanished()});
  };

  std::map<std::string, std::vector<size_t>> present_by_node;
  for (size_t index = 0; index < manifest.items.size(); ++index)
    if (const BackupItem& item = manifest.items[index];
        has_files(item) && !item.has_vanished() && item.error.empty())
      present_by_node[item.node_id].push_back(index);

  std::vector<SuccessorCandidate> candidates;
  for (size_t index = 0; index < manifest.items.size(); ++index) {
    const BackupItem& vanished = manifest.items[index];
    if (!vanished.is_lost() || !has_files(vanished)) continue;
    std::vector<SuccessorCandidate> own;
    for (const size_t other : present_by_node[vanished.node_id]) {
      const BackupItem& present = manifest.items[other];
      const bool has_same_place = present.name == vanished.name;
      if ((has_same_place || share_an_owner(present, vanished)) && (is_new(present) || is_new(vanished)))
        own.insert(has_same_place || is_new(present) ? own.begin() : own.end(), {index, other});
    }
    own.resize(std::min(own.size(), kMaxCandidatesPerItem));
    candidates.insert(candidates.end(), own.begin(), own.end());
  }
  return candidates;
}

void supersede_items(const std::vector<size_t>& continued, BackupManifest& manifest) {
  std::set<ItemPlace> spools;
  for (const BackupItem& item : manifest.items)
    if (item.is_spool && !item.has_vanished()) spools.insert(place_of(item));
  for (BackupItem& item : manifest.items)
    if (item.is_lost() && (item.is_spool || spools.contains(place_of(item))))
      item.superseded_by = SupersededBy::kLabel;
  for (const size_t index : continued) manifest.items[index].superseded_by = SupersededBy::kContent;

  // A directory that each deployment creates again would otherwise add a copy each time.
  std::map<std::pair<ItemPlace, SupersededBy>, WallTime> newest;
  for (const BackupItem& item : manifest.items) {
    WallTime& time = newest[{place_of(item), item.superseded_by}];
    time = std::max(time, item.copy.time);
  }
  std::erase_if(manifest.items, [&newest](const BackupItem& item) {
    return (item.superseded_by == SupersededBy::kContent || item.superseded_by == SupersededBy::kLabel) &&
           item.copy.time < newest.at({place_of(item), item.superseded_by});
  });
}

bool ends_report(const ItemDecision& decision, const BackupItem& vanished) {
  return decision.item_id == vanished.id &&
         (decision.is_forgotten || decision.is_declined || !decision.snapshot.empty());
}

}  // namespace panal
