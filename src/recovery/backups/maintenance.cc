#include "recovery/backups/maintenance.h"

#include <fmt/core.h>

#include <algorithm>

namespace panal {

static constexpr size_t kMaxNamedRepositories = 20;

using SnapshotsByRepository = std::map<std::string, std::set<std::string>>;

static void add_copies(const BackupManifest& manifest, SnapshotsByRepository& copies) {
  for (const BackupItem& item : manifest.items)
    if (!item.copy.snapshot.empty()) copies[item.repository].insert(item.copy.snapshot);
}

// restic 0.14 reports only the start of a new snapshot's ID.
static bool lists(const std::set<std::string>& ids, const ResticSnapshot& snapshot) {
  return std::ranges::any_of(ids, [&snapshot](const std::string& id) { return snapshot.id.starts_with(id); });
}

// Also deletes the swarm's snapshots that no backup has ever listed, such as those of an interrupted one.
static Task<Result<>> expire_copies(BackupArchive& archive, std::string name, std::set<std::string> expired,
                                    std::set<std::string> needed) {
  Repository repository = archive.repository(name);
  const auto snapshots = co_await repository.list();
  if (!snapshots && snapshots.error().is(kRepositoryMissing)) co_return Result<>{};
  CO_TRYV(Result(snapshots));
  std::vector<std::string> unneeded;
  for (const ResticSnapshot& snapshot : *snapshots)
    if (!lists(needed, snapshot) && (snapshot.hostname == archive.writer() || lists(expired, snapshot)))
      unneeded.push_back(snapshot.id);
  if (unneeded.empty()) co_return Result<>{};
  co_return co_await repository.remove(std::move(unneeded));
}

Task<Result<>> expire_backups(BackupArchive& archive, BackupSettings settings, BackupManifest latest) {
  CO_TRY(const auto rules, parse_keep(settings.keep));
  if (rules.empty()) co_return Result<>{};
  CO_TRY(const auto backups, co_await archive.list());
  std::vector<BackupSummary> own = backups;
  std::erase_if(own, [&settings](const BackupSummary& backup) { return !settings.owns(backup); });
  if (own.empty() || own.back().id != latest.id)
    co_return fail(Code::kConflict, "the target does not list the new backup as the newest");
  const std::vector<std::string> expired_ids = find_expired_backups(own, rules);
  if (expired_ids.empty()) co_return Result<>{};

  SnapshotsByRepository expired, needed;
  for (const BackupSummary& backup : backups) {
    CO_TRY(const BackupManifest manifest, co_await archive.read_manifest(backup.id));
    add_copies(manifest, std::ranges::count(expired_ids, backup.id) > 0 ? expired : needed);
  }
  // A node that has not reported back may still be uploading. A later expiry removes those copies.
  for (const BackupItem& item : latest.items)
    if (!item.error.empty()) expired.erase(item.repository);

  // The index goes first, so that no backup ever lists a deleted copy.
  Repository index = archive.repository(kIndexRepository);
  CO_TRYV(co_await index.remove(expired_ids));
  Result<> result;
  for (const auto& [name, snapshots] : expired)
    if (auto removed = co_await expire_copies(archive, name, snapshots, needed[name]); !removed && result)
      result = fail(wrap("repository " + name, removed.error()));
  co_return result;
}

Task<CheckResult> check_backups(BackupArchive& archive, int percent_of_data, ReportActivity report) {
  const auto latest = co_await archive.select({});
  if (!latest) co_return CheckResult{latest.error().message};
  SnapshotsByRepository copies = {{kIndexRepository, {}}};
  add_copies(*latest, copies);

  CheckResult result;
  std::vector<std::string> others;
  size_t checked_count = 0;
  for (const auto& [name, snapshots] : copies) {
    report(fmt::format("checking: {} of {} repositories are done", checked_count++, copies.size()));
    Repository repository = archive.repository(name);
    Result<> checked = co_await repository.find(snapshots);
    if (checked) checked = co_await repository.check(percent_of_data);
    if (archive.cancel()->is_cancelled()) break;
    if (checked) continue;
    // An outage of the target must not make the next backup write everything again.
    Repository index = archive.repository(kIndexRepository);
    if (name != kIndexRepository && !checked.error().is(kRepositoryLocked) && co_await index.list())
      result.damaged_repositories.push_back(name);
    if (result.error.empty())
      result.error = fmt::format("repository {}: {}", name, checked.error().message);
    else if (others.size() < kMaxNamedRepositories)
      others.push_back(name);
  }
  if (!others.empty()) result.error += "; it has also failed for " + join(others, ", ");
  co_return result;
}

}  // namespace panal
