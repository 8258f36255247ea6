#include "sys/disk/sqlite_database.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/log.h"

namespace panal {

namespace {

// Space that is released when the disk is full, because removing an object to free space needs a write first.
constexpr off_t kReserveBytes = 1 << 20;
constexpr Duration kSyncDelay = 200ms;

class SqliteDatabase final : public Database {
 public:
  SqliteDatabase(Loop& loop, sqlite3* db, const std::string& path)
      : loop_(loop), db_(db), wal_path_(path + "-wal"), reserve_path_(path + ".reserve") {
    create_reserve();
  }
  ~SqliteDatabase() override {
    sqlite3_finalize(put_);
    sqlite3_finalize(erase_);
    sqlite3_close(db_);
  }

  Result<> prepare() {
    if (sqlite3_prepare_v2(db_,
                           "INSERT INTO rows VALUES(?1,?2,?3) ON CONFLICT(kind,id) DO UPDATE SET json=?3", -1,
                           &put_, nullptr) != SQLITE_OK ||
        sqlite3_prepare_v2(db_, "DELETE FROM rows WHERE kind=?1 AND id=?2", -1, &erase_, nullptr) !=
            SQLITE_OK)
      return error("prepare");
    return {};
  }

  std::unexpected<Error> error(std::string_view what) {
    return fail(Code::kInternal, "local database: " + std::string(what) + ": " + sqlite3_errmsg(db_));
  }

  // Runs put_ or erase_ for one row. `json` is null for erase_.
  Result<> step(sqlite3_stmt* statement, const std::string& kind, const std::string& id,
                const std::string* json) {
    sqlite3_bind_text(statement, 1, kind.data(), static_cast<int>(kind.size()), SQLITE_STATIC);
    sqlite3_bind_text(statement, 2, id.data(), static_cast<int>(id.size()), SQLITE_STATIC);
    if (json) sqlite3_bind_text(statement, 3, json->data(), static_cast<int>(json->size()), SQLITE_STATIC);
    last_code_ = sqlite3_step(statement);
    Result<> result;
    if (last_code_ != SQLITE_DONE) result = error("write");
    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
    return result;
  }

  // Writes run on the loop's thread, which keeps them in program order without a queue. With
  // synchronous=NORMAL, a write takes tens of microseconds, and only a checkpoint (every 1000 pages) waits
  // for the disk.
  Result<> put(const std::string& kind, const std::string& id, const std::string& json,
               Durability durability) override {
    if (durability == Durability::kDurable) schedule_sync();
    return step(put_, kind, id, &json);
  }
  Result<> put_for_removal(const std::string& kind, const std::string& id, const std::string& json) override {
    auto written = put(kind, id, json, Durability::kDurable);
    if (!written && release_reserve_if_full()) return put(kind, id, json, Durability::kDurable);
    return written;
  }
  Result<> erase(const std::string& kind, const std::string& id, Durability durability) override {
    auto erased = step(erase_, kind, id, nullptr);
    if (!erased && release_reserve_if_full())
      erased = step(erase_, kind, id, nullptr);
    else if (erased && !exists(reserve_path_))
      create_reserve();
    if (durability == Durability::kDurable) schedule_sync();
    return erased;
  }

  Result<std::vector<std::pair<std::string, std::string>>> list(const std::string& kind) override {
    std::vector<std::pair<std::string, std::string>> out;
    sqlite3_stmt* statement = nullptr;
    if (sqlite3_prepare_v2(db_, "SELECT id,json FROM rows WHERE kind=?1 ORDER BY rowid", -1, &statement,
                           nullptr) != SQLITE_OK)
      return error("read");
    sqlite3_bind_text(statement, 1, kind.data(), static_cast<int>(kind.size()), SQLITE_STATIC);
    const auto text = [&](int column) {
      const auto* bytes = reinterpret_cast<const char*>(sqlite3_column_text(statement, column));
      const int size = sqlite3_column_bytes(statement, column);
      return bytes ? std::string(bytes, static_cast<size_t>(size)) : std::string();
    };
    int result = SQLITE_ROW;
    while ((result = sqlite3_step(statement)) == SQLITE_ROW) out.emplace_back(text(0), text(1));
    // SQLite's message is read before the statement is finalized, and is used only after a failure.
    const auto failed = error("read");
    sqlite3_finalize(statement);
    // A partial result must be an error, because garbage collection deletes whatever has no row.
    if (result != SQLITE_DONE) return failed;
    return out;
  }

  // secure_delete has cleared the current pages, but the log has their earlier versions.
  void purge_old_rows() override {
    if (const auto truncated = checkpoint(); !truncated)
      log::warn("failed to purge a removed secret", {{"error", truncated.error().message}});
  }

  WriteSequence begin_sync() override {
    requested_ = written_;
    if (requested_ > synced_ && !syncing_) sync();
    return requested_;
  }
  Task<Result<>> wait_synced(WriteSequence until) override {
    while (syncing_ && attempted_ < until) co_await sync_finished_.wait(loop_);
    if (synced_ >= until) co_return Result<>{};
    co_return fail(wrap("the change was applied, but may be lost if the host crashes", *failure_));
  }

 private:
  // Counts a durable write, and makes sure that a sync is requested within kSyncDelay.
  void schedule_sync() {
    ++written_;
    if (std::exchange(sync_scheduled_, true)) return;
    loop_.call_after(kSyncDelay, [this] {
      sync_scheduled_ = false;
      (void)begin_sync();
    });
  }

  // Makes all writes so far durable by syncing the write-ahead log on the thread pool. A sync in progress may
  // have missed the last rows, so another one follows it.
  void sync() {
    // Another fdatasync cannot repair a failed one; see checkpoint().
    if (failure_) return finish_sync(written_, checkpoint());
    syncing_ = true;
    const auto result = std::make_shared<Result<>>();
    const auto work = [wal_path = wal_path_, result] {
      const Fd fd(::open(wal_path.c_str(), O_RDONLY | O_CLOEXEC));
      if (!fd || ::fdatasync(fd.get()) != 0) *result = fail(sys_error(errno, "fdatasync", wal_path));
    };
    const auto on_done = [this, until = written_, result] { finish_sync(until, *result); };
    loop_.offload(work, on_done, Lane::kQuick);
  }

  // Makes the writes durable after a failed sync. After a failed fdatasync the kernel marks the pages clean,
  // so a second call would succeed without writing them. A checkpoint copies the whole log into the database
  // file and syncs that file instead.
  Result<> checkpoint() {
    if (sqlite3_wal_checkpoint_v2(db_, nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr) != SQLITE_OK)
      return error("checkpoint");
    return {};
  }

  // Records the result of a sync that covered the writes up to `until`, and wakes the waiters. It starts
  // another sync if later writes have requested one.
  void finish_sync(WriteSequence until, const Result<>& result) {
    syncing_ = false;
    attempted_ = until;
    if (result) {
      synced_ = until;
      failure_.reset();
    } else {
      failure_ = result.error();
      log::error("failed to sync the local database", {{"error", failure_->message}});
    }
    if (requested_ > attempted_) sync();
    sync_finished_.notify(loop_);
  }

  // Deletes the reserve file if the last write has failed for lack of space, and returns true if that made
  // room for a retry. A later erase() recreates the file.
  bool release_reserve_if_full() { return last_code_ == SQLITE_FULL && ::unlink(reserve_path_.c_str()) == 0; }

  // Allocates the file that a removal deletes to make room on a full disk. A failure is ignored.
  void create_reserve() {
    const Fd fd(::open(reserve_path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    if (fd && ::posix_fallocate(fd.get(), 0, kReserveBytes) != 0) ::unlink(reserve_path_.c_str());
  }

  Loop& loop_;
  sqlite3* db_;
  const std::string wal_path_;
  WriteSequence written_ = 0, requested_ = 0, synced_ = 0;  // Counts of durable writes.
  WriteSequence attempted_ = 0;   // The last write that a finished sync covered, even a failed one.
  std::optional<Error> failure_;  // Of the last sync.
  bool sync_scheduled_ = false, syncing_ = false;
  Event sync_finished_;
  const std::string reserve_path_;  // An empty file of kReserveBytes.
  int last_code_ = SQLITE_OK;       // Of the last write.
  sqlite3_stmt *put_ = nullptr, *erase_ = nullptr;
};

}  // namespace

Result<std::unique_ptr<Database>> open_database(Loop& loop, const std::string& path) {
  sqlite3* db = nullptr;
  if (sqlite3_open_v2(path.c_str(), &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX,
                      nullptr) != SQLITE_OK) {
    const std::string message = sqlite3_errmsg(db);
    sqlite3_close(db);
    return fail(Code::kInternal, "open local database " + path + ": " + message);
  }
  auto database = std::make_unique<SqliteDatabase>(loop, db, path);
  sqlite3_busy_timeout(db, 5000);
  // With the exclusive lock set before WAL mode, SQLite needs no -shm file. The negative cache size is in
  // KiB.
  const char* setup =
      "PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; "
      "PRAGMA synchronous=NORMAL; PRAGMA cache_size=-256; PRAGMA secure_delete=ON;"
      "CREATE TABLE IF NOT EXISTS rows(kind TEXT NOT NULL, id TEXT NOT NULL, json TEXT NOT NULL, PRIMARY "
      "KEY(kind,id));";
  if (sqlite3_exec(db, setup, nullptr, nullptr, nullptr) != SQLITE_OK)
    return database->error("set up " + path);
  if (auto ready = database->prepare(); !ready) return std::unexpected(ready.error());
  return std::unique_ptr<Database>(std::move(database));
}

}  // namespace panal
