#include "recovery/backups/maintenance.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "recovery/backups/expiry_plan.h"
#include "recovery/storage/history.h"

namespace panal {

// A missing repository has none.
static Task<Result<std::vector<ResticSnapshot>>> list_copies(BackupArchive& archive, std::string name) {
  Repository repository = archive.repository(name);
  auto snapshots = co_await repository.list();
  if (!snapshots && snapshots.error().is(kRepositoryMissing)) co_return std::vector<ResticSnapshot>();
  co_return snapshots;
}

Task<Result<>> delete_backups(BackupArchive& archive, std::vector<BackupSummary> backups,
                              std::vector<std::string> ids, std::set<std::string> busy, WallTime now,
                              std::set<std::string>& unpruned) {
  if (ids.empty() && unpruned.empty()) co_return Result<>{};
  ListedCopies deleted, remaining;
  for (const BackupSummary& backup : backups) {
    const bool is_deleted = std::ranges::count(ids, backup.id) > 0;
    const auto manifest = co_await archive.read_manifest(backup.id);
    if (!manifest && !is_deleted) co_return fail(manifest.error());
    if (manifest) (is_deleted ? deleted : remaining).add(*manifest);
  }

  // The index goes first, so that no backup ever lists a deleted copy.
  Repository index = archive.repository(kIndexRepository);
  const std::set<std::string> with_leftovers = unpruned;
  unpruned.merge(deleted.repositories());
  if (unpruned.erase(kIndexRepository) > 0 || !ids.empty()) CO_TRYV(co_await index.remove(ids));

  const auto prune = [&](std::string name) -> Task<Result<>> {
    Repository repository = archive.repository(name);
    CO_TRY(const auto snapshots, co_await list_copies(archive, name));
    auto unneeded =
        select_unneeded_copies(name, snapshots, deleted, remaining, archive.writer(), archive.jobs(), now);
    if (unneeded.empty() && !with_leftovers.contains(name)) co_return Result<>{};
    const auto removed = co_await repository.remove(std::move(unneeded));
    co_return !removed && removed.error().is(kRepositoryMissing) ? Result<>{} : removed;
  };
  Result<> result;
  for (const std::string& name : std::set(unpruned)) {
    if (busy.contains(name)) continue;
    const auto pruned = co_await prune(name);
    if (pruned) unpruned.erase(name);
    if (!pruned && result) result = fail(wrap("repository " + name, pruned.error()));
  }
  co_return result;
}

static Task<Result<CopyCensus>> take_copy_census(BackupArchive& archive) {
  CO_TRY(const auto backups, co_await archive.list());
  if (!find_newest_own(backups))
    co_return fail(Code::kNotFound, "there are no backups at " + archive.target().url + " yet");
  CopyCensus census;
  for (const BackupSummary& backup : backups | std::views::reverse) {
    if (backup.is_foreign) continue;
    CO_TRY(const BackupManifest manifest, co_await archive.read_manifest(backup.id));
    census.add(manifest);
  }
  co_return census;
}

Task<Result<CheckResult>> check_backups(BackupArchive& archive, BackupState before, int percent_of_data,
                                        ReportActivity report) {
  CO_TRY(const CopyCensus census, co_await take_copy_census(archive));
  std::set<std::string> names = census.repositories();
  names.insert(kIndexRepository);
  RepositoryFindings findings;
  for (const std::string& name : names) {
    report(fmt::format("checking: {} of {} repositories are done", findings.size(), names.size()));
    Repository repository = archive.repository(name);
    RepositoryFinding& finding = findings[name];
    if (name != kIndexRepository) finding.snapshots = co_await repository.list();
    if (finding.snapshots && (name == kIndexRepository || census.is_current(name)))
      finding.checked = co_await repository.check(percent_of_data);
    // Nothing can be said about a repository while the whole target is away.
    if (!finding.snapshots || !finding.checked) CO_TRYV(co_await archive.list());
  }
  co_return census.judge(findings, before);
}

}  // namespace panal
