#include "recovery/backups/damage.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "io/backup_host.h"
#include "recovery/state/project_files.h"

namespace panal {

static constexpr size_t kMaxNamedRepositories = 20, kMaxDamagedRepositories = 200;

void CopyCensus::add(const BackupManifest& manifest) {
  const bool is_newest = !std::exchange(has_newest_, true);
  retired_.insert(manifest.retired_repositories.begin(), manifest.retired_repositories.end());
  const auto add_copy = [&](const BackupItem& item, const std::string& description) {
    if (!item.has_copy() || (!is_newest && current_images_.contains(item.image_id))) return;
    if (is_newest) current_.insert(item.repository);
    if (is_newest && item.kind == BackupKind::kImage) current_images_.insert(item.image_id);
    const Copy first{description, item.id, {}, is_newest, item.has_vanished()};
    const std::string snapshot = item.copy.snapshot.substr(0, kShortSnapshotIdLength);
    copies_[item.repository].try_emplace(snapshot, first).first->second.backups.push_back(manifest.id);
  };
  for (const BackupItem& item : manifest.items) add_copy(item, item.description());
  for (const BackupNode& node : manifest.nodes)
    add_copy(find_project_files(node), "files of the projects on " + node.name);
}

std::set<std::string> CopyCensus::repositories() const {
  std::set<std::string> names;
  for (const auto& [name, copies] : copies_) names.insert(name);
  return names;
}

class CopyCensus::Verdict {
 public:
  Verdict(const CopyCensus& census, const BackupState& before) : census_(census), before_(before) {}

  CheckResult run(const RepositoryFindings& findings) {
    const Result<>& index = findings.at(kIndexRepository).checked;
    if (!index) add_failure(kIndexRepository, index.error().message);
    result_.is_conclusive = index.has_value();
    for (const auto& [name, copies] : census_.copies_) judge_repository(name, findings.at(name));

    std::set<std::string> spare;
    for (const Copy* copy : fallbacks_)
      if (damaged_items_.contains(copy->item_id)) spare.insert(copy->backups.front());
    result_.spare_backups.assign(spare.begin(), spare.end());
    result_.damaged_backups.assign(damaged_backups_.begin(), damaged_backups_.end());
    // The newest backup's damage must not be cut off.
    std::ranges::stable_partition(
        result_.damaged_copies, [](const DamagedCopies& copies) { return !copies.current_item_id.empty(); });
    if (result_.damaged_copies.size() > kMaxDamagedRepositories)
      result_.damaged_copies.resize(kMaxDamagedRepositories);
    if (!others_.empty()) result_.error += "; it has also failed for " + join(others_, ", ");
    return std::move(result_);
  }

 private:
  // Returns whether the repository as a whole is damaged.
  bool judge_data(const std::string& name, const RepositoryFinding& finding) {
    if (finding.snapshots ? finding.checked.has_value() : finding.snapshots.error().is(kRepositoryMissing))
      return census_.retired_.contains(name) && !census_.is_current(name);
    const Error& error = finding.snapshots ? finding.checked.error() : finding.snapshots.error();
    const bool is_damage = error.is(kRepositoryDamaged) || error.is(kWrongRepositoryPassword);
    if (is_damage && !census_.is_current(name)) return true;
    add_failure(name, error.message);
    result_.is_conclusive &= is_damage;
    const bool is_damaged = is_damage || std::ranges::count(before_.damaged_repositories, name) > 0;
    if (is_damaged) result_.damaged_repositories.push_back(name);
    return is_damaged;
  }

  bool was_damaged(const std::string& repository, const std::string& snapshot) const {
    const auto known = std::ranges::find(before_.damaged_copies, repository, &DamagedCopies::repository);
    return known != before_.damaged_copies.end() && std::ranges::count(known->snapshots, snapshot) > 0;
  }

  static bool lacks_snapshot(const RepositoryFinding& finding, const std::string& id) {
    if (!finding.snapshots) return finding.snapshots.error().is(kRepositoryMissing);
    return std::ranges::none_of(
        *finding.snapshots, [&id](const ResticSnapshot& snapshot) { return snapshot.id.starts_with(id); });
  }

  void judge_repository(const std::string& name, const RepositoryFinding& finding) {
    const bool has_damaged_data = judge_data(name, finding);
    DamagedCopies damaged{.repository = name};
    for (const auto& [snapshot, copy] : census_.copies_.at(name)) {
      const bool is_missing = lacks_snapshot(finding, snapshot), is_known = was_damaged(name, snapshot);
      // restic does not say which snapshots the damage affects, so each may have what the others lack.
      if (!is_missing && !copy.is_current) fallbacks_.push_back(&copy);
      if (!is_missing && !has_damaged_data && (finding.snapshots || !is_known)) continue;
      if (is_missing && (copy.is_current || !is_known))
        add_failure(name,
                    fmt::format("backup {} of the {}: its copy is missing", copy.backups.front(), copy.item));
      damaged.item = copy.item;
      damaged.snapshots.push_back(snapshot);
      damaged_backups_.insert(copy.backups.begin(), copy.backups.end());
      if (!copy.is_current) continue;
      damaged_items_.insert(copy.item_id);
      damaged.current_item_id = copy.item_id;
      damaged.has_vanished = copy.has_vanished;
    }
    if (!damaged.snapshots.empty()) result_.damaged_copies.push_back(std::move(damaged));
  }

  void add_failure(const std::string& repository, const std::string& message) {
    if (!failed_.insert(repository).second) return;
    if (result_.error.empty())
      result_.error = fmt::format("repository {}: {}", repository, message);
    else if (others_.size() < kMaxNamedRepositories)
      others_.push_back(repository);
  }

  const CopyCensus& census_;
  const BackupState& before_;
  std::vector<const Copy*> fallbacks_;
  std::set<std::string> damaged_items_, damaged_backups_, failed_;
  std::vector<std::string> others_;
  CheckResult result_;
};

CheckResult CopyCensus::judge(const RepositoryFindings& findings, const BackupState& before) const {
  return Verdict(*this, before).run(findings);
}

}  // namespace panal
