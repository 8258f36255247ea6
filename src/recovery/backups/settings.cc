#include "recovery/backups/settings.h"

#include <algorithm>

#include "base/backoff.h"
#include "swarm/spec/cron.h"
#include "swarm/volumes/options.h"

namespace panal {

static constexpr int64_t kMaxKeptBackups = 1000;
static constexpr Duration kFirstBackupRetry = 1min, kLastBackupRetry = 2h;
static constexpr Duration kCheckInterval = std::chrono::days(30), kFailedCheckInterval = std::chrono::days(1);

std::string generate_writer(Entropy& entropy) { return "panal-" + entropy.swarm_id().substr(0, 12); }

// ---- Retention

Result<std::vector<RetentionRule>> parse_keep(std::string_view text) {
  std::vector<RetentionRule> rules;
  if (lower(trim(text)) == "all") return rules;
  const auto invalid =
      fail(Code::kInvalid,
           "invalid --keep: use \"all\", or rules such as daily:7,weekly:4 with the periods last, "
           "hourly, daily, weekly and monthly, each once, for at most 1000 backups in all");
  int64_t total = 0;
  for (const std::string& part : split(text.substr(0, 200), ',')) {
    const size_t colon = part.find(':');
    const std::string name = lower(trim(part.substr(0, colon)));
    const auto count = colon == part.npos ? std::nullopt : parse_int(trim(part.substr(colon + 1)));
    const auto period = retention_periods().find(name);
    if (!count || *count < 1 || *count > kMaxKeptBackups - total ||
        (name != "last" && period == retention_periods().end()) ||
        std::ranges::count(rules, name, &RetentionRule::name) > 0)
      return invalid;
    total += *count;
    rules.push_back({name, name == "last" ? Duration{} : period->second, static_cast<uint32_t>(*count)});
  }
  return rules;
}

// ---- The schedule

std::string effective_schedule(const BackupSettings& settings) {
  if (!settings.schedule.empty()) return settings.schedule;
  return lower(settings.keep).contains("hourly") ? "0 * * * *" : "0 3 * * *";
}

Result<> check_schedule(const BackupSettings& settings) {
  const auto cron = Cron::parse(effective_schedule(settings), settings.time_zone);
  if (!cron) return fail(wrap("invalid schedule", cron.error()));
  if (!cron->next(WallTime(std::chrono::years(60)))) return fail(Code::kInvalid, "the schedule is never due");
  return {};
}

NextBackup parse_backup_schedule(const BackupSettings& settings) {
  // A leader that lacks the time zone uses UTC.
  auto cron = Cron::parse(effective_schedule(settings), settings.time_zone);
  if (!cron) cron = Cron::parse(effective_schedule(settings), /*zone=*/"");
  return [cron](WallTime after) {
    return (cron ? cron->next(after) : std::nullopt).value_or(after + std::chrono::days(1));
  };
}

// Another attempt is pointless while it could only miss the same nodes again, or get the same flaws.
static bool is_retry_useful(const BackupAttempt& last, const Store* store) {
  return !last.error.empty() || std::ranges::any_of(last.gaps, [store](const BackupGap& gap) {
    const Node* node = store ? store->node(gap.node_id) : nullptr;
    if (gap.has_flawed_copy) return false;
    return !gap.is_node_down || !node || node->state == NodeState::kReady;
  });
}

WallTime next_backup_time(const BackupSettings& settings, const BackupState& state, const Store* store,
                          WallTime now) {
  const BackupAttempt& last = state.last;
  // A time in the future comes from a wrong clock, and must not delay the backups.
  if (last.finished == WallTime{} || last.finished > now + 1h) return now;
  const WallTime scheduled = parse_backup_schedule(settings)(last.started);

  if (is_retry_useful(last, store)) {
    const bool has_waited_for_nodes =
        last.error.empty() && std::ranges::all_of(last.gaps, &BackupGap::is_node_down);
    const uint64_t earlier_failures = has_waited_for_nodes ? 0 : std::max<uint64_t>(state.failures, 1) - 1;
    return std::min(scheduled,
                    last.finished + backoff_delay(kFirstBackupRetry, kLastBackupRetry, earlier_failures));
  }
  // A new CA would otherwise be reported as missing from the backups until the next one.
  if (store && store->cluster.has_outdated_backup)
    return std::min(scheduled, last.finished + kFirstBackupRetry);
  return scheduled;
}

bool is_recent_first_pass(const BackupCopy& copy, const BackupSettings& settings, WallTime now) {
  return copy.is_first_pass && copy.time <= now && now < parse_backup_schedule(settings)(copy.time);
}

bool is_check_due(const BackupState& state, WallTime now) {
  return state.last_check != WallTime{} &&
         has_elapsed(now, state.last_check,
                     state.check_error.empty() ? kCheckInterval : kFailedCheckInterval);
}

}  // namespace panal
