#include "recovery/backups/retention.h"

#include <algorithm>
#include <functional>
#include <ranges>

#include "agent/volumes/retention.h"
#include "recovery/storage/job_log.h"

namespace panal {
namespace {

constexpr Duration kManualAndFinalAge = std::chrono::days(30);
constexpr int64_t kKeptManualCount = 10;

// Each of the periods that have a backup keeps its first complete one, or else its last. A backup therefore
// never displaces an earlier one of its own period, and weeks offline expire nothing. The latest periods are
// those that were written last, whatever a wrong clock has called them.
std::vector<const BackupSummary*> choose_by_period(const std::vector<BackupSummary>& backups,
                                                   Duration period) {
  std::map<WallTime, const BackupSummary*> chosen;
  for (const BackupSummary& backup : backups)
    if (const BackupSummary*& best = chosen[period_start(backup.time, period)]; !best || !best->is_complete)
      best = &backup;
  std::vector<const BackupSummary*> newest_first;
  newest_first.reserve(chosen.size());
  for (const auto& [start, backup] : chosen) newest_first.push_back(backup);
  std::ranges::sort(newest_first, std::greater());
  return newest_first;
}

std::vector<BackupSummary> select_complete(std::vector<BackupSummary> backups) {
  std::erase_if(backups, [](const BackupSummary& backup) { return !backup.is_complete; });
  return backups;
}

// Each method is one reason to keep backups.
class BackupRetention {
 public:
  BackupRetention(const std::vector<BackupSummary>& backups, WallTime present)
      : all_(backups), complete_(select_complete(backups)), present_(present), now_(backups.back().time) {}

  std::map<std::string, KeptBackup> run(const std::vector<RetentionRule>& rules) {
    keep(all_.back().id, present_);
    if (!complete_.empty()) keep(complete_.back().id, present_);
    keep_whole_copies(all_.back());
    keep_last_of_others();

    Duration shortest = std::chrono::days(1), reach{};
    for (const RetentionRule& rule : rules) {
      shortest = std::min(shortest, rule.period);
      reach = std::max<Duration>(reach, rule.period * rule.count);
      // While a node is away, partial backups are the only history of the others.
      for (const auto* backups : {&complete_, &all_})
        rule.period == Duration{} ? keep_last(*backups, rule.count) : keep_by_period(*backups, rule);
    }
    for (const BackupSummary& backup : all_)
      if (!has_elapsed(now_, backup.time, shortest)) keep(backup.id, backup.time + shortest);
    // Shorter rules may have been set to make room.
    if (reach > kManualAndFinalAge) {
      for (const auto* backups : {&complete_, &all_}) keep_manual(*backups);
      keep_final_copies();
    }
    return std::move(kept_);
  }

 private:
  void keep(const std::string& id, WallTime until) { kept_[id].until = std::max(kept_[id].until, until); }

  void keep_whole_copies(const BackupSummary& backup) {
    for (const std::string& id : backup.whole_backups) keep(id, WallTime::max());
  }

  void keep_last(const std::vector<BackupSummary>& backups, int64_t count) {
    for (const BackupSummary& backup : backups | std::views::reverse | std::views::take(count)) {
      KeptBackup& kept = kept_[backup.id];
      kept.backups_left = std::max(kept.backups_left, count--);
    }
  }

  void keep_by_period(const std::vector<BackupSummary>& backups, const RetentionRule& rule) {
    if (backups.empty()) return;
    const std::vector<const BackupSummary*> chosen = choose_by_period(backups, rule.period);
    // A backup at the start of each further period is the quickest way to displace one.
    const WallTime current = period_start(present_, rule.period);
    WallTime until = std::max(period_start(backups.back().time, rule.period) + rule.period, current);
    for (size_t rank = rule.count; rank > 0; --rank, until += rule.period) {
      if (rank > chosen.size()) continue;
      const BackupSummary& backup = *chosen[rank - 1];
      const bool is_displaceable = !backup.is_complete && period_start(backup.time, rule.period) >= current;
      keep(backup.id, is_displaceable ? present_ : until);
    }
  }

  // The original of a restored swarm or of a clone may return at any time, with data that only its last
  // backup has. Only a newer backup of the same swarm and the same machine proves that it is no longer
  // needed.
  void keep_last_of_others() {
    std::set<std::string> writers, machines = {""};
    for (const BackupSummary& backup : all_ | std::views::reverse) {
      const bool is_last_of_writer = writers.insert(backup.writer).second;
      const bool is_last_of_machine = machines.insert(fingerprint_of(backup)).second;
      if (&backup == &all_.back() || (!is_last_of_writer && !is_last_of_machine)) continue;
      keep(backup.id, WallTime::max());
      keep_whole_copies(backup);
    }
  }

  // The two newest backups must agree that the time is over, so that one with a wrong clock cannot end it.
  bool has_month_passed(WallTime since) const {
    return has_elapsed(now_, since, kManualAndFinalAge) &&
           (all_.size() == 1 || has_elapsed(all_[all_.size() - 2].time, since, kManualAndFinalAge));
  }
  WallTime end_of_month(WallTime since) const {
    return has_elapsed(now_, since, kManualAndFinalAge) ? present_ : since + kManualAndFinalAge;
  }

  void keep_manual(const std::vector<BackupSummary>& backups) {
    int64_t left = kKeptManualCount;
    for (const BackupSummary& backup : backups | std::views::reverse) {
      if (!backup.is_manual) continue;
      if (!has_month_passed(backup.time)) {
        KeptBackup& kept = kept_[backup.id];
        kept.manual_until = end_of_month(backup.time);
        kept.manual_left = std::max(kept.manual_left, left);
      }
      if (--left == 0) return;
    }
  }

  // The backup that says so stays as long.
  void keep_final_copies() {
    std::set<std::string> earlier;
    for (const BackupSummary& backup : all_) {
      if (earlier.contains(backup.final_backup) && !has_month_passed(backup.time))
        for (const std::string& id : {backup.final_backup, backup.id}) keep(id, end_of_month(backup.time));
      earlier.insert(backup.id);
    }
  }

  const std::vector<BackupSummary>& all_;
  const std::vector<BackupSummary> complete_;
  const WallTime present_;  // affects only the times
  const WallTime now_;
  std::map<std::string, KeptBackup> kept_;
};

}  // namespace

std::map<std::string, KeptBackup> find_kept_backups(const std::vector<BackupSummary>& backups,
                                                    const std::vector<RetentionRule>& rules,
                                                    WallTime present) {
  if (!backups.empty() && !rules.empty()) return BackupRetention(backups, present).run(rules);
  std::map<std::string, KeptBackup> kept;
  for (const BackupSummary& backup : backups) kept[backup.id].until = WallTime::max();
  return kept;
}

std::vector<std::string> find_expired_backups(const std::vector<BackupSummary>& backups,
                                              const std::vector<RetentionRule>& rules) {
  const auto kept = find_kept_backups(backups, rules, /*present=*/{});
  std::vector<std::string> expired;
  for (const BackupSummary& backup : backups)
    if (!kept.contains(backup.id)) expired.push_back(backup.id);
  return expired;
}

bool drops_final_copy(const std::vector<BackupItem>& earlier, const BackupManifest& manifest) {
  std::set<std::string> ids, repositories;
  for (const BackupItem& item : manifest.items) {
    ids.insert(item.id);
    repositories.insert(item.repository);
  }
  // Each version of an image is an item, and they share a repository.
  return std::ranges::any_of(earlier, [&](const BackupItem& item) {
    return item.has_data() && !ids.contains(item.id) &&
           (item.kind != BackupKind::kImage || !repositories.contains(item.repository));
  });
}

std::string find_whole_backup(const BackupItem& item, const std::string& previous_id) {
  return item.has_copy() && item.copy.flaw.empty() ? previous_id : item.copy.whole_backup;
}

}  // namespace panal
