#include "recovery/node/file_download.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/volumes/retention.h"
#include "base/path.h"
#include "base/sqlite_files.h"
#include "recovery/node/host_path_download.h"
#include "recovery/node/mount_users.h"
#include "recovery/node/replacement.h"
#include "recovery/storage/snapshot_files.h"

namespace panal {
namespace {

bool is_regular_file(HostFiles& files, const std::string& path) {
  const auto info = files.stat(path, HostFiles::Symlink::kNoFollow);
  return info && info->is_regular();
}

// Returns the suffixes of the SQLite logs that the restored file or the present one has. It goes by the
// names, because nothing else identifies an encrypted database.
Result<std::vector<std::string>> find_sqlite_logs(HostFiles& files, const std::string& from,
                                                  const std::string& to) {
  std::vector<std::string> suffixes;
  if (!is_regular_file(files, from)) return suffixes;
  for (const std::string suffix : kSqliteLogSuffixes) {
    if (const std::string database = to.substr(0, to.rfind(suffix));
        to.ends_with(suffix) && is_regular_file(files, database))
      return fail(Code::kConflict,
                  fmt::format("SQLite would apply it to the present {}, and corrupt that: restore the "
                              "database, which returns with its logs, or get this file alone with --output",
                              database.substr(database.rfind('/') + 1)));
    if (is_regular_file(files, from + suffix) || is_regular_file(files, to + suffix))
      suffixes.push_back(suffix);
  }
  return suffixes;
}

class FileDownload {
 public:
  FileDownload(const BackupEngine& engine, const NodeRequest& request, Cancel cancel)
      : engine_(engine),
        request_(request),
        item_(request.transfers.front().item),
        path_(clean_path(request.file_path)),
        repository_(engine.restic, request.access(request.transfers.front()), std::move(cancel)) {}

  Task<Result<NodeReply>> run() {
    HostFiles& files = engine_.restic.files;
    CO_TRY(const std::string data_root, files.real_path(engine_.data_root));
    staged_ = data_root + "/restored-files";
    const auto remove = [&] { return files.exists(staged_) ? files.remove_tree(staged_) : Result<>{}; };
    CO_TRYV(co_await blocking(engine_.restic.loop, remove, Lane::kLong));
    Result<> result = co_await stage();
    if (result) result = co_await deliver();
    (void)co_await blocking(engine_.restic.loop, remove, Lane::kLong);  // The next restore removes it, too.
    CO_TRYV(std::move(result));
    co_return reply_;
  }

 private:
  std::string staged_item() const { return staged_ + kResticDataDir; }

  Task<Result<>> stage() {
    CO_TRYV(co_await repository_.find({item_.copy.snapshot}));
    std::set<std::string> paths = {path_};
    for (const char* suffix : kSqliteLogSuffixes) paths.insert(path_ + suffix);
    // A tree that is too large to list may be the whole item.
    const auto listed = co_await find_files(repository_, item_.copy.snapshot, paths);
    int64_t size_bytes = listed ? 0 : item_.copy.size_bytes;
    for (const SnapshotFile& file : listed.value_or(std::vector<SnapshotFile>()))
      size_bytes += file.size_bytes;
    CO_TRYV(check_space(engine_.data_root, size_bytes));

    // Only the outer directory keeps its mode, which hides the files from the host's users.
    CO_TRYV(engine_.restic.files.make_dirs(staged_item()));
    CO_TRYV(co_await extract_paths(repository_, item_.copy.snapshot, paths, staged_item()));
    reply_.warning = repository_.extract_warning();
    if (engine_.restic.files.stat(staged_item() + "/" + path_, HostFiles::Symlink::kNoFollow))
      co_return Result<>{};
    co_return fail(
        Code::kNotFound,
        fmt::format("this backup has no file {}: \"panal backup files NAME\" searches all backups", path_));
  }

  Task<Result<>> deliver() {
    if (!request_.file_destination.empty()) co_return co_await deliver_to(request_.file_destination);
    if (item_.kind == BackupKind::kClusterVolume)
      co_return co_await engine_.trees.write(
          item_.name, [this](std::string, std::string dir) { return deliver_in_place(std::move(dir)); });
    if (!item_.host_path().empty()) co_return co_await deliver_in_place(item_.host_path());
    CO_TRY(const Volume* volume, engine_.volumes.find(item_.name));
    if (volume->driver != "local" || volume->options.contains("device"))
      co_return fail(Code::kConflict,
                     "volume " + item_.name + " now has another driver or a device: use --to");
    CO_TRYV(co_await deliver_in_place(volume->mountpoint));
    engine_.volumes.changed.emit(item_.name);
    co_return Result<>{};
  }

  // As with cp, an existing directory receives the file under its own name.
  Task<Result<>> deliver_to(std::string destination) {
    const auto choose = [name = path_.substr(path_.rfind('/') + 1)](
                            HostFiles& files, const std::string& to) -> Result<std::string> {
      return files.is_directory(to) ? clean_absolute_path(to + "/" + name) : to;
    };
    CO_TRY(std::string to,
           co_await engine_.restic.shares.access(UserPath(clean_absolute_path(destination)), choose));
    co_return co_await place(path_, std::move(to));
  }

  // A directory above the file that is missing returns with it.
  Task<Result<>> deliver_in_place(std::string root) {
    using Place = std::pair<std::string, std::string>;
    const auto choose = [path = path_, item = item_](HostFiles& files,
                                                     const std::string& dir) -> Result<Place> {
      TRY(const std::string real, files.real_path(dir));
      if (!item.host_path().empty() && real != dir && real != item.real_path)
        return fail(Code::kConflict,
                    fmt::format("a symbolic link now leads from {} to {}: use --to", dir, real));
      size_t end = path.find('/');
      while (end != path.npos && files.stat(real + "/" + path.substr(0, end), HostFiles::Symlink::kNoFollow))
        end = path.find('/', end + 1);
      return Place(real, path.substr(0, end));
    };
    CO_TRY(const Place found, co_await engine_.restic.shares.access(UserPath(root), choose));
    CO_TRYV(co_await place(found.second, found.first + "/" + found.second));
    // The user knows a volume's files by their paths in it.
    if (!reply_.saved_as.empty()) reply_.saved_as.erase(0, found.first.size() + 1);
    reply_.placed_at.clear();
    co_return Result<>{};
  }

  // A process that has it open would go on with the old database, but open the new logs by their names.
  Task<Result<>> check_database_is_closed(std::string path) const {
    Result<> closed = co_await check_has_no_writer(engine_, path);
    if (closed && request_.file_destination.empty()) closed = check_is_not_in_use(engine_, item_);
    if (closed) co_return closed;
    co_return fail(wrap("it is an SQLite database", closed.error()));
  }

  Task<Result<>> place(std::string path, std::string to) {
    // Such a container would go on with the files that are moved away.
    for (const auto& [id, live] : engine_.containers.all())
      for (const MountPoint& mount : live->record.mounts)
        if (is_running(live->record.state.phase) && !mount.source.empty() &&
            is_within(mounted_path(mount), to))
          co_return fail(Code::kConflict,
                         fmt::format("container {} mounts {}: stop it, or restore to another path",
                                     live->record.name, mounted_path(mount)));
    const std::string from = staged_item() + "/" + path;
    const auto examine = [from, to](HostFiles& files) { return find_sqlite_logs(files, from, to); };
    CO_TRY(const auto logs, co_await engine_.restic.shares.access_all({UserPath(to)}, examine));
    if (!logs.empty()) CO_TRYV(co_await check_database_is_closed(to));
    const auto move = [&mover = engine_.mover, from, to, logs,
                       stamp = minute_stamp(engine_.restic.loop.wall_now())](HostFiles& files) {
      const auto is_taken = [&files](const std::string& name) {
        const auto exists = [&](const char* suffix) {
          return files.stat(name + suffix, HostFiles::Symlink::kNoFollow).has_value();
        };
        return exists("") || std::ranges::any_of(kSqliteLogSuffixes, exists);
      };
      return mover.place(from, to, unused_name(to + kReplacedSuffix + stamp, is_taken), logs);
    };
    CO_TRY(reply_.saved_as, co_await engine_.restic.shares.access_all({UserPath(to)}, move));
    reply_.placed_at = to;
    co_return Result<>{};
  }

  const BackupEngine& engine_;
  const NodeRequest& request_;
  const BackupItem& item_;
  const std::string path_;
  Repository repository_;
  std::string staged_;
  NodeReply reply_;
};

}  // namespace

Task<Result<NodeReply>> download_file(const BackupEngine& engine, const NodeRequest& request, Cancel cancel) {
  FileDownload download(engine, request, std::move(cancel));
  co_return co_await download.run();
}

}  // namespace panal
