#include "recovery/backups/maintenance.h"

#include <fmt/core.h>

#include <algorithm>

#include "recovery/backups/expiry_plan.h"

namespace panal {

static constexpr size_t kMaxNamedRepositories = 20;

// A missing repository has none.
static Task<Result<std::vector<ResticSnapshot>>> list_copies(BackupArchive& archive, std::string name) {
  Repository repository = archive.repository(name);
  auto snapshots = co_await repository.list();
  if (!snapshots && snapshots.error().is(kRepositoryMissing)) co_return std::vector<ResticSnapshot>();
  co_return snapshots;
}

Task<Result<>> delete_backups(BackupArchive& archive, std::vector<BackupSummary> backups,
                              std::vector<std::string> ids, std::set<std::string> busy,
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
    auto unneeded = select_unneeded_copies(name, snapshots, deleted, remaining, archive.writer());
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

namespace {

class BackupCheck {
 public:
  explicit BackupCheck(BackupArchive& archive) : archive_(archive) {}

  Task<CheckResult> run(int percent_of_data, ReportActivity report) {
    if (const auto found = co_await find_copies(); !found) co_return CheckResult{found.error().message};
    size_t checked_count = 0;
    for (const std::string& name : current_) {
      report(fmt::format("checking: {} of {} repositories are done", checked_count++, current_.size()));
      Repository repository = archive_.repository(name);
      const Result<> checked = co_await repository.check(percent_of_data);
      if (archive_.cancel()->is_cancelled()) break;
      if (checked) continue;
      // An outage of the target must not make the next backup write everything again.
      if (name != kIndexRepository && !checked.error().is(kRepositoryLocked) &&
          !checked.error().is(kTargetFull) && co_await archive_.list())
        result_.damaged_repositories.push_back(name);
      add_failure(name, checked.error().message);
    }
    if (!others_.empty()) result_.error += "; it has also failed for " + join(others_, ", ");
    co_return std::move(result_);
  }

 private:
  Task<Result<>> find_copies() {
    CO_TRY(auto backups, co_await archive_.list());
    std::erase_if(backups, [](const BackupSummary& backup) { return backup.is_foreign; });
    if (backups.empty())
      co_return fail(Code::kNotFound, "there are no backups at " + archive_.target().url + " yet");
    std::ranges::reverse(backups);
    std::set<std::string> images;  // A restore takes these from the newest backup.
    std::set<std::string> retired;
    for (const BackupSummary& backup : backups) {
      CO_TRY(const BackupManifest manifest, co_await archive_.read_manifest(backup.id));
      const bool is_newest = &backup == &backups.front();
      retired.insert(manifest.retired_repositories.begin(), manifest.retired_repositories.end());
      bool is_damaged = false;
      for (const BackupItem& item : manifest.items) {
        if (!item.has_copy() || (!is_newest && images.contains(item.image_id))) continue;
        if (is_newest) current_.insert(item.repository);
        if (is_newest && item.kind == BackupKind::kImage) images.insert(item.image_id);
        is_damaged |= retired.contains(item.repository);
        const Result<> found = co_await find_copy(item);
        if (found) continue;
        if (found.error().code == Code::kTimeout || archive_.cancel()->is_cancelled()) co_return found;
        is_damaged |= snapshots_.at(item.repository).has_value();
        add_failure(item.repository, fmt::format("backup {} of the {}: {}", backup.id, item.description(),
                                                 found.error().message));
      }
      if (is_damaged) result_.damaged_backups.push_back(backup.id);
    }
    co_return Result<>{};
  }

  Task<Result<>> find_copy(const BackupItem& item) {
    if (!snapshots_.contains(item.repository))
      snapshots_.emplace(item.repository, co_await list_copies(archive_, item.repository));
    const auto& snapshots = snapshots_.at(item.repository);
    if (!snapshots) co_return fail(snapshots.error());
    for (const ResticSnapshot& snapshot : *snapshots)
      if (snapshot.id.starts_with(item.copy.snapshot)) co_return Result<>{};
    co_return fail(Code::kNotFound, "its copy is missing");
  }

  void add_failure(const std::string& repository, const std::string& message) {
    if (!failed_.insert(repository).second) return;
    if (result_.error.empty())
      result_.error = fmt::format("repository {}: {}", repository, message);
    else if (others_.size() < kMaxNamedRepositories)
      others_.push_back(repository);
  }

  BackupArchive& archive_;
  std::map<std::string, Result<std::vector<ResticSnapshot>>> snapshots_;  // by repository
  std::set<std::string> current_ = {kIndexRepository}, failed_;
  std::vector<std::string> others_;
  CheckResult result_;
};

}  // namespace

Task<CheckResult> check_backups(BackupArchive& archive, int percent_of_data, ReportActivity report) {
  BackupCheck check(archive);
  co_return co_await check.run(percent_of_data, std::move(report));
}

}  // namespace panal
