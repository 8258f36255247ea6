#include "sim/backups/target.h"

#include <fmt/core.h>

#include <algorithm>

#include "recovery/backups/expiry_plan.h"
#include "recovery/backups/item_records.h"
#include "recovery/backups/loss_report.h"
#include "recovery/backups/retention.h"
#include "recovery/storage/history.h"
#include "recovery/storage/job_log.h"

namespace panal::backup_sim {

std::vector<BackupSummary> Target::list(const Site& site) const {
  std::vector<BackupSummary> summaries;
  summaries.reserve(backups_.size());
  for (const StoredBackup& backup : backups_) summaries.push_back(backup.summary);
  mark_foreign_backups(site.settings, site.jobs, summaries);
  return summaries;
}

const StoredBackup* Target::newest(const Site& site) const {
  const auto selected = select_backup(list(site), {});
  for (const StoredBackup& backup : backups_)
    if (selected && !selected->is_foreign && backup.summary.id == selected->id) return &backup;
  return nullptr;
}

const StoredBackup* Target::pick_older(const Site& site) const {
  std::vector<const StoredBackup*> older;
  for (const StoredBackup& backup : backups_)
    if (site.settings.owns(backup.summary) && &backup != newest(site)) older.push_back(&backup);
  return older.empty() ? nullptr : site.world->random.pick(older);
}

Content Target::content_of(const BackupItem& item) const {
  const auto copy = copies_.find(item.copy.snapshot);
  return copy == copies_.end() ? Content{} : copy->second.content;
}

bool Target::upload(Site& site, BackupPlan& plan, size_t index) {
  World& world = *site.world;
  const BackupItem item = plan.manifest.items[index];
  const bool has_room = used() < capacity;
  if (!has_room || world.random.chance(failure_rate)) {
    plan.record_gap(index, "its upload has failed", /*is_node_down=*/false);
    return has_room;
  }
  const Content content = site.machine_of(item.node_id)->data.at(item.name).content;
  const std::string id = fmt::format("{:08x}", world.next_number++);
  copies_[id] = {item.repository.empty() ? item.node_id + item.name : item.repository, site.jobs.hosts.back(),
                 content, world.clock()};
  plan.record_copy(index, copies_[id].repository, {id, world.clock(), static_cast<int64_t>(content.writes)});
  return true;
}

bool Target::back_up(Site& site) {
  World& world = *site.world;
  record_job(
      {make_job_id(std::to_string(world.next_number++), site.fingerprint), generate_writer(world.entropy)},
      list(site), site.settings, site.jobs);
  hold_common_backups(list(site), site.settings, std::exchange(site.has_restarted, false), world.clock(),
                      site.jobs);
  const BackupManifest listed = newest(site) ? newest(site)->manifest : BackupManifest{};
  BackupManifest previous = listed;
  apply_decisions(site.decisions, &site.store, previous);
  BackupPlan plan = plan_backup(&site.store, site.survey(), previous);
  bool has_room = true;
  for (const auto& [node_id, indices] : plan.uploads)
    for (const size_t index : indices) has_room &= upload(site, plan, index);
  compare_contents(site, previous, plan.manifest);
  // The index is small, and often fits when the data does not.
  if (has_room || site.world->random.chance(0.5)) store_backup(site, listed, std::move(plan.manifest));
  site.jobs.may_have_locks = !has_room;
  delete_backups(site, *select_expired(list(site), site.settings, {.jobs = site.jobs}));
  return has_room;
}

void Target::compare_contents(Site& site, const BackupManifest& previous, BackupManifest& manifest) const {
  std::vector<size_t> continued;
  for (const auto [vanished, present] : find_successor_candidates(previous, manifest))
    if (content_of(manifest.items[present]).contains(content_of(manifest.items[vanished])))
      continued.push_back(vanished);
  supersede_items(continued, manifest);
  check_reports(site, manifest);
}

// Data is reported if and only if it is gone without a person's command.
void Target::check_reports(Site& site, const BackupManifest& manifest) const {
  for (const BackupItem& item : manifest.items) {
    if (!item.has_vanished()) continue;
    const Content content = content_of(item);
    bool is_listed_again = false;
    for (const BackupItem& other : manifest.items) {
      if (&other == &item || !content_of(other).contains(content)) continue;
      is_listed_again = true;
      site.world->require(!item.is_lost() || other.has_vanished() || !other.error.empty() ||
                              place_of(other) != place_of(item),
                          fmt::format("{} is reported although its place has its data", item.id));
    }
    site.world->require(item.is_lost() || is_listed_again || site.replaced.contains(content.lineage) ||
                            !site.promised.contains(content.lineage),
                        fmt::format("the loss of {} is not reported", item.id));
  }
}

void Target::store_backup(Site& site, const BackupManifest& previous, BackupManifest manifest) {
  World& world = *site.world;
  manifest.id = fmt::format("{:08x}", world.next_number++);
  manifest.time = world.clock();
  StoredBackup backup{.summary = {.id = manifest.id,
                                  .time = manifest.time,
                                  .is_complete = manifest.gaps.empty(),
                                  .writer = site.settings.writer,
                                  .sequence = backups_.empty() ? 1 : backups_.back().summary.sequence + 1,
                                  .has_rival = find_other_writer(list(site)) != nullptr},
                      .store = site.store};
  std::string text = fmt::format("backup {} by {}:", manifest.id, site.settings.writer);
  const auto mounted = site.mounted_data();
  for (BackupItem& item : manifest.items) {
    if (item.id.empty()) item.id = std::to_string(world.next_number++);
    const Content content = content_of(item);
    if (world.is_verbose)
      text +=
          fmt::format("\n    {} {}@{} {}.{} {} {} {}", item.id, item.name, item.node, content.lineage,
                      content.writes, fmt::format("{} {}", name_of(item.loss), name_of(item.superseded_by)),
                      item.error, encode_json(item.owners));
    if (!item.error.empty() || item.has_vanished() || content.writes == 0) continue;
    site.promised[content.lineage] = content.writes;
    for (const auto& [slot, data] : mounted)
      if (data->content == content) backup.slots[slot] = content;
  }
  world.note(text);
  backup.summary.job = site.jobs.ids.back();
  backup.summary.is_manual = world.random.chance(0.2);
  if (drops_final_copy(previous.items, manifest)) backup.summary.final_backup = previous.id;
  for (Machine& machine : site.machines)
    for (auto& [name, data] : machine.data) data.awaits_backup &= !machine.is_up;
  site.decisions.clear();
  backup.manifest = std::move(manifest);
  backups_.push_back(std::move(backup));
}

Result<> Target::remove(const Site& site, const BackupRemoval& removal) {
  TRY(const auto ids, select_for_removal(list(site), removal));
  delete_backups(site, ids);
  return {};
}

void Target::delete_backups(const Site& site, const std::vector<std::string>& ids) {
  ListedCopies deleted, remaining;
  backups_.remove_if([&](const StoredBackup& backup) {
    const bool is_deleted = std::ranges::count(ids, backup.summary.id) > 0;
    (is_deleted ? deleted : remaining).add(backup.manifest);
    return is_deleted;
  });
  std::map<std::string, std::vector<ResticSnapshot>> repositories;
  for (const auto& [id, copy] : copies_)
    repositories[copy.repository].push_back({id, copy.writer, copy.time});
  for (const auto& [name, snapshots] : repositories)
    for (const std::string& id : select_unneeded_copies(name, snapshots, deleted, remaining,
                                                        site.settings.writer, site.jobs, site.world->clock()))
      copies_.erase(id);
}

void Target::check(Site& site) const {
  for (const StoredBackup& backup : backups_)
    for (const BackupItem& item : backup.manifest.items)
      if (item.has_copy() && !copies_.contains(item.copy.snapshot))
        site.world->require(false,
                            fmt::format("backup {} lacks its copy of {}", backup.summary.id, item.name));
  std::set<std::pair<uint64_t, uint64_t>> kept;
  if (const StoredBackup* backup = newest(site))
    for (const BackupItem& item : backup->manifest.items)
      kept.emplace(content_of(item).lineage, content_of(item).writes);
  for (const auto& [lineage, writes] : site.promised)
    if (!kept.contains({lineage, writes}))
      site.world->require(false, fmt::format("the newest backup of {} lacks the last copy {}.{}",
                                             site.settings.writer, lineage, writes));
}

}  // namespace panal::backup_sim
