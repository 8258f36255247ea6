#include "recovery/restore/rival_copies.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "recovery/backups/item_records.h"
#include "recovery/restore/former_nodes.h"

namespace panal {

bool is_rival(const BackupItem& chosen, const BackupItem& other) {
  return other.id != chosen.id && other.is_lost() && other.has_data() && other.kind != BackupKind::kImage;
}

std::string explain_rivals(const std::vector<const BackupItem*>& copies, std::string_view command) {
  std::vector<std::string> texts;
  texts.reserve(copies.size());
  for (const BackupItem* item : copies)
    texts.push_back(
        fmt::format("{} ({} from {}{}{})", item->id, human_size(static_cast<double>(item->copy.size_bytes)),
                    rfc3339(item->copy.time), item->has_vanished() ? ", the last copy of what " : "",
                    item->has_vanished() ? describe(item->loss) : ""));
  return fmt::format("the backup has the copies {}: choose one with \"{} ID\"", join(texts, " and "),
                     command);
}

// Returns the entries of each place with an open question. The one that the restore would take comes first.
static std::vector<std::vector<RestoreItem*>> find_contests(RestoreState& restore) {
  std::multimap<ItemPlace, RestoreItem*> skipped;
  for (RestoreItem& entry : restore.items)
    if (entry.step == RestoreStep::kSkipped && entry.item.is_lost())
      skipped.emplace(place_of(entry.item), &entry);
  std::vector<std::vector<RestoreItem*>> contests;
  for (RestoreItem& entry : restore.items) {
    if (entry.has_ended() || entry.step == RestoreStep::kRunning || restore.is_chosen(entry.item)) continue;
    std::vector<RestoreItem*> copies = {&entry};
    for (auto [next, end] = skipped.equal_range(place_of(entry.item)); next != end; ++next)
      if (is_rival(entry.item, next->second->item)) copies.push_back(next->second);
    if (copies.size() > 1) contests.push_back(std::move(copies));
  }
  return contests;
}

void defer_contested_items(RestoreState& restore) {
  for (const std::vector<RestoreItem*>& entries : find_contests(restore)) {
    std::vector<const BackupItem*> copies;
    copies.reserve(entries.size());
    for (const RestoreItem* entry : entries) copies.push_back(&entry->item);
    defer_item(*entries.front(), explain_rivals(copies, "panal backup restore --volume"));
  }
}

const BackupItem* choose_copy(RestoreState& restore, const std::string& id) {
  for (const std::vector<RestoreItem*>& entries : find_contests(restore)) {
    const auto chosen =
        std::ranges::find(entries, id, [](const RestoreItem* entry) { return entry->item.id; });
    if (chosen == entries.end()) continue;
    // The first entry keeps its owners, whose tasks wait for it.
    BackupItem& restored = entries.front()->item;
    std::swap(restored, (*chosen)->item);
    std::swap(restored.owners, (*chosen)->item.owners);
    for (RestoreItem* entry : entries)
      entry->message = entry == entries.front() ? "" : "another copy was chosen";
    entries.front()->step = RestoreStep::kPending;
    restore.chosen_ids.push_back(id);
    return &restored;
  }
  // The node has other data in its place.
  const auto failed =
      std::ranges::find(restore.items, id, [](const RestoreItem& entry) { return entry.item.id; });
  if (failed == restore.items.end() || failed->step != RestoreStep::kFailed ||
      restore.replaces_data(failed->item))
    return nullptr;
  failed->step = RestoreStep::kPending;
  failed->message.clear();
  restore.replacing_ids.push_back(id);
  return &failed->item;
}

}  // namespace panal
