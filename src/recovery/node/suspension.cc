#include "recovery/node/suspension.h"

#include <algorithm>

#include "base/log.h"
#include "io/event.h"

namespace panal {

static constexpr const char* kSuspensionRow = "backup-suspension";
static constexpr const char* kPausedForBackup = "\"paused\"";
static constexpr const char* kStoppedForBackup = "\"stopped\"";

static bool lends_namespace(const Containers& containers, const Container& owner) {
  return std::ranges::any_of(containers.all(), [&owner](const auto& entry) {
    const Container& other = entry.second->record;
    const auto is_owners = [&owner](const std::string& mode) {
      return mode == "container:" + owner.id || mode == "container:" + owner.name;
    };
    return is_running(other.state.phase) &&
           (is_owners(other.host.network_mode) || is_owners(other.host.pid_mode) ||
            is_owners(other.host.ipc_mode));
  });
}

Task<Result<>> suspend_containers(const BackupEngine& engine, std::vector<LivePtr> containers,
                                  BackupMode mode) {
  Lifecycle& lifecycle = engine.containers.lifecycle();
  for (const LivePtr& live : containers) {
    const Container& container = live->record;
    if (live->removed || container.state.phase != Phase::kRunning) continue;
    // The swarm would replace a stopped task, and the engine would remove a container with --rm.
    const bool stops = mode == BackupMode::kStop && !container.managed_by_swarm &&
                       !container.host.auto_remove && !lends_namespace(engine.containers, container);
    CO_TRYV(engine.db.put(kSuspensionRow, container.id, stops ? kStoppedForBackup : kPausedForBackup));
    CO_TRYV(co_await engine.db.wait_synced(engine.db.begin_sync()));
    // As during a commit, the ingress keeps a paused container, and its health check does not fail.
    const auto suspended =
        co_await (stops ? lifecycle.stop(live, /*timeout_seconds=*/std::nullopt, /*signal=*/"")
                        : lifecycle.pause(live, lifecycle::PauseCause::kCommit));
    if (!suspended && container.state.phase == Phase::kRunning)
      co_return fail(wrap("suspend container " + container.name, suspended.error()));
  }
  co_return Result<>{};
}

Task<void> resume_containers(const BackupEngine& engine) {
  Lifecycle& lifecycle = engine.containers.lifecycle();
  const auto rows = engine.db.list(kSuspensionRow);
  if (!rows) co_return;
  for (const auto& [id, action] : *rows) {
    const LivePtr live = engine.containers.records().get(id);
    Result<> resumed;
    if (live && action == kPausedForBackup && live->record.state.phase == Phase::kPaused)
      resumed = co_await lifecycle.unpause(live);
    if (live && action == kStoppedForBackup && live->record.state.phase == Phase::kExited)
      resumed = co_await lifecycle.start(live);
    // After a failure, the row stays for the next backup or the next daemon.
    if (resumed) resumed = engine.db.erase(kSuspensionRow, id);
    if (!resumed)
      log::error("failed to resume a container after a backup",
                 {{"container", id}, {"error", resumed.error().message}});
  }
}

std::set<std::string> list_suspended(const BackupEngine& engine) {
  std::set<std::string> ids;
  if (const auto rows = engine.db.list(kSuspensionRow))
    for (const auto& [id, action] : *rows) ids.insert(id);
  return ids;
}

Task<void> wait_for_backup_pause(const BackupEngine& engine, LivePtr live) {
  const auto has_resumed = [&live] { return live->record.state.phase != Phase::kPaused; };
  if (has_resumed() || !live->record.paused_for_commit || !engine.suspension_locks.is_held(live->record.id))
    co_return;
  (void)co_await poll_until(engine.restic.loop, 50ms, has_resumed,
                            65s);  // The command then reports the pause.
}

Result<> cancel_restart_after_backup(const BackupEngine& engine, const Container& container) {
  if (container.state.phase != Phase::kExited || !list_suspended(engine).contains(container.id)) return {};
  return engine.db.erase(kSuspensionRow, container.id);
}

}  // namespace panal
