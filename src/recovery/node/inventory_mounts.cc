#include "recovery/node/inventory_mounts.h"

#include <algorithm>

#include "base/path.h"
#include "engine/containers/user_paths.h"

namespace panal {

static constexpr Duration kTargetPathTimeout = 3s;

// ---- The facts

Task<Result<>> InventoryMounts::decide() {
  // The shares are probed all at once, so that their timeouts overlap.
  UserPaths paths;
  for (const auto& [name, row] : ledger_)
    if (name.starts_with('/') && row.was_covered()) paths.emplace(name);
  for (const auto& [name, volume] : engine_.volumes.all())
    if (const std::string path = BackupItem{.options = volume.options}.host_path(); !path.empty())
      paths.emplace(path);
  for (const auto& [id, live] : engine_.containers.all()) paths.merge(mount_paths(live->record));
  if (request_.target.is_directory()) paths.emplace(request_.target.url);
  co_await engine_.restic.shares.survey(std::move(paths));
  co_await locate_target();

  selection_ = select_mounts(engine_, users_, reserved_, request_.coverage);
  CO_TRY(const RemovedMounts removed, list_removed_mounts(engine_, request_.forgotten));
  add_removed(removed);
  add_remembered();
  co_await measure();

  for (auto& [name, row] : ledger_) row.is_large &= selection_.mounts.contains(name);
  for (const auto& [name, mount] : selection_.mounts) {
    if (coverage_of(mount) != MountCoverage::kCovered) continue;
    LedgerEntry& row = ledger_[name];
    row.is_labeled = mount.facts.is_labeled;
    if (mount.facts.has_container) row.is_replaceable = !mount.facts.is_writable;
    if (!mount.facts.has_container && removed.contains(name)) row.is_spool = removed.at(name).is_spool;
  }
  co_return Result<>{};
}

Task<void> InventoryMounts::locate_target() {
  if (!request_.target.is_directory()) co_return;
  const std::string& dir = request_.target.url;
  const auto resolve = [](HostFiles& files, const std::string& path) { return files.real_path(path); };
  const auto real = co_await engine_.restic.shares.access(UserPath(dir), resolve, kTargetPathTimeout);
  reserved_.targets = {dir, real.value_or(dir)};
}

void InventoryMounts::add_removed(const RemovedMounts& removed) {
  for (const auto& [path, mount] : removed) {
    const BackupItem item{.kind = BackupKind::kBind, .name = path};
    selection_.mounts.try_emplace(
        path,
        MountCandidate{
            .item = item,
            .description = item.description() + " of a removed container from " + mount.image,
            .facts = {.place = reserved_.locate(path), .is_writable = true, .is_labeled = mount.is_labeled},
            .is_reported = true});
  }
}

// A host path stays covered without a container.
void InventoryMounts::add_remembered() {
  for (const auto& [name, row] : ledger_) {
    const auto volume = engine_.volumes.find(name);
    BackupItem item{.kind = name.starts_with('/') ? BackupKind::kBind : BackupKind::kLocalVolume,
                    .name = name};
    if (volume && (*volume)->driver == "local") item.options = (*volume)->options;
    if (row.real_path.empty() || item.host_path().empty()) continue;
    const MountPlace place = reserved_.locate(item.host_path());
    selection_.mounts.try_emplace(name, MountCandidate{.item = item,
                                                       .description = item.description(),
                                                       .facts = {.place = place},
                                                       .is_reported = place == MountPlace::kAboveTarget});
  }
  for (auto& [name, mount] : selection_.mounts) {
    mount.facts.is_included = std::ranges::count(request_.coverage.included, name) > 0;
    const auto row = ledger_.find(name);
    if (row == ledger_.end()) continue;
    mount.facts.was_covered = row->second.was_covered();
    mount.facts.is_labeled |= mount.facts.was_covered && row->second.is_labeled;
  }
}

Task<void> InventoryMounts::measure() {
  std::vector<MeasureJob*> jobs;
  const auto add_job = [&](const BackupItem& item, MeasureDepth depth) {
    const auto volume = engine_.volumes.find(item.name);
    const std::string path = item.host_path().empty() && volume ? (*volume)->mountpoint : item.host_path();
    if (path.starts_with('/') && !sizes_.contains(item.name))
      jobs.push_back(&(sizes_[item.name] = {path, depth}));
  };
  std::vector<MountCandidate*> undecided;
  for (auto& [name, mount] : selection_.mounts) {
    if (!mount.facts.has_container && coverage_of(mount) != MountCoverage::kCovered)
      add_job(mount.item, MeasureDepth::kType);
    if (!depends_on_size(mount.facts, request_.coverage)) continue;
    undecided.push_back(&mount);
    add_job(mount.item, request_.is_manual ? MeasureDepth::kTotal : MeasureDepth::kThreshold);
  }
  if (request_.is_manual) {
    for (const auto& [name, mount] : selection_.mounts)
      if (coverage_of(mount) == MountCoverage::kCovered) add_job(mount.item, MeasureDepth::kTotal);
    for (const auto& [name, volume] : engine_.volumes.all())
      if (!volume.anonymous && !engine_.volumes.is_plugin(volume.driver) &&
          !volume.options.contains("device"))
        add_job({.name = name}, MeasureDepth::kTotal);
  }
  co_await measure_mounts(engine_.restic.loop, engine_.restic.shares, jobs);

  for (MountCandidate* mount : undecided) apply_size(*mount, sizes_[mount->item.name].size);
  // A backup lacks nothing of a path that has no files, and will get none.
  for (auto& [name, mount] : selection_.mounts)
    if (const auto job = sizes_.find(name); job != sizes_.end())
      mount.is_reported &=
          !job->second.size.is_absent && (mount.facts.has_container || !job->second.size.is_empty);
}

// Only evidence leaves a mount out. A count that has run out of time changes no earlier result.
void InventoryMounts::apply_size(MountCandidate& mount, const MountSize& size) {
  LedgerEntry& row = ledger_[mount.item.name];
  if (const auto volume = engine_.volumes.find(mount.item.name)) row.created = (*volume)->created;
  row.is_large = size.size_bytes > kLargeMountBytes || (row.is_large && !size.is_exact);
  mount.facts.is_large = row.is_large;
  if (mount.item.is_anonymous) return;
  mount.facts.is_share = size.is_on_share || size.contains_share;
  if (!size.real_path.empty()) mount.facts.place = reserved_.locate(size.real_path);
}

void InventoryMounts::follow_link(const std::string& name, const std::string& real_path) {
  const auto mount = selection_.mounts.find(name);
  if (mount == selection_.mounts.end() || reserved_.locate(real_path) != MountPlace::kAboveTarget) return;
  mount->second.facts.place = MountPlace::kAboveTarget;
  mount->second.is_reported = true;
}

// ---- The decisions

bool InventoryMounts::is_item(const std::string& name) const {
  const auto found = selection_.mounts.find(name);
  if (found == selection_.mounts.end()) return false;
  const MountCoverage coverage = coverage_of(found->second);
  return coverage == MountCoverage::kCovered ||
         (found->second.facts.was_covered && coverage != MountCoverage::kTemporary);
}

bool InventoryMounts::is_left_out(const std::string& name) const {
  const auto found = selection_.mounts.find(name);
  return found != selection_.mounts.end() && coverage_of(found->second) != MountCoverage::kCovered;
}

bool InventoryMounts::is_requested(const std::string& name) const {
  const auto found = selection_.mounts.find(name);
  if (found == selection_.mounts.end()) return false;
  const MountFacts& facts = found->second.facts;
  return facts.has_container &&
         (facts.is_labeled || facts.is_included || (facts.is_writable && request_.coverage.includes_binds));
}

bool InventoryMounts::is_withdrawn_file(const std::string& name) const {
  return reserved_.is_in_project(name) && users_.of({.name = name}).empty() && ledger_.contains(name) &&
         ledger_.at(name).is_replaceable;
}

std::vector<std::string> InventoryMounts::list_binds() const {
  std::vector<std::string> paths;
  for (const auto& [name, mount] : selection_.mounts)
    if (mount.item.kind == BackupKind::kBind && is_item(name)) paths.push_back(name);
  return paths;
}

// ---- Reports

void InventoryMounts::leave_out(const BackupItem& item, std::string_view reason) {
  std::string description = item.kind == BackupKind::kBind ? item.description() : "volume " + item.name;
  if (item.is_anonymous) description = selection_.mounts.at(item.name).description;
  omissions_.try_emplace(item.name, Omission{item.host_path(), description + ": " + std::string(reason)});
}

std::vector<std::string> InventoryMounts::list_uncovered(
    const std::vector<NodeInventory::Entry>& entries) const {
  std::map<std::string, Omission> omissions = omissions_;
  for (const auto& [name, mount] : selection_.mounts) {
    const MountCoverage coverage = coverage_of(mount);
    if (coverage == MountCoverage::kCovered || !mount.is_reported) continue;
    const std::string reason =
        users_.is_excluded(mount.item) ? kExcludedReason : explain_coverage(coverage, mount.facts, name);
    omissions[name] = {mount.item.host_path(), mount.description + ": " + reason};
  }

  std::set<std::string> covered, lines = selection_.uncovered;
  for (const NodeInventory::Entry& entry : entries)
    if (!entry.is_skipped) covered.insert(entry.item.host_path());
  for (auto& [name, omission] : omissions) {
    std::string outer = omission.host_path;
    while (!outer.empty() && !covered.contains(outer)) outer.resize(outer.rfind('/'));
    lines.insert(outer.empty() ? omission.line
                               : omission.line + "; its files are still backed up as a part of " + outer);
  }
  return {lines.begin(), lines.end()};
}

std::vector<BackupMount> InventoryMounts::list_sizes(const std::vector<NodeInventory::Entry>& entries) const {
  std::vector<BackupMount> rows;
  const auto add_row = [&](const BackupItem& item, MountCoverage coverage) {
    const auto mount = selection_.mounts.find(item.name);
    const MountSize size = sizes_.contains(item.name) ? sizes_.at(item.name).size : MountSize{};
    rows.push_back(
        {.name = item.name,
         .description = mount == selection_.mounts.end() ? item.description() : mount->second.description,
         .size_bytes = size.size_bytes,
         .is_size_exact = size.is_exact,
         .is_share = coverage == MountCoverage::kShare,
         .is_large = coverage == MountCoverage::kLarge});
  };
  // These come first, because the leader limits the list.
  for (const auto& [name, mount] : selection_.mounts)
    if (const MountCoverage coverage = coverage_of(mount);
        coverage == MountCoverage::kShare || coverage == MountCoverage::kLarge)
      add_row(mount.item, coverage);
  for (const NodeInventory::Entry& entry : entries)
    if (!entry.is_skipped && !entry.is_replica && entry.item.kind != BackupKind::kImage)
      add_row(entry.item, MountCoverage::kCovered);
  return rows;
}

}  // namespace panal
