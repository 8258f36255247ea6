// One restic repository below a backup target. Each method runs restic.
#pragma once
#include <set>

#include "io/backup_host.h"
#include "io/host_files.h"
#include "io/shares.h"
#include "recovery/storage/pipe.h"
#include "recovery/storage/restic_output.h"
#include "recovery/storage/target.h"

namespace panal {

using Cancel = std::shared_ptr<CancelToken>;

// Marks the snapshots of add_live_directory(). Those of releases before 0.12.0 lack it, and may have old
// content under a file's current times.
inline constexpr const char* kLiveSnapshotTag = "live";

// The start of the names of the repositories that have the files of a node's projects.
inline constexpr const char* kProjectFilesPrefix = "projects-";

// What this node needs to run restic. It outlives all repositories.
struct ResticHost {
  Loop& loop;
  BackupHost& host;
  HostFiles& files;  // only for the daemon's own paths
  Shares& shares;    // for those that users name
  std::string cache_dir;
  std::function<std::string(std::string_view)> sha256_hex;
};

struct RepositoryAccess {
  BackupTarget target;
  std::string name, password;
  std::string writer;                     // the host name of new snapshots and locks
  std::vector<std::string> former_hosts;  // Their locks are this writer's, too.
};

template <class A>
void fields(A& a, RepositoryAccess& access) {
  a("Target", access.target);
  a("Name", access.name);
  a("Password", access.password);
  a("Writer", access.writer);
}

class Repository {
 public:
  Repository(const ResticHost& host, RepositoryAccess access, Cancel cancel)
      : host_(host), access_(std::move(access)), cancel_(std::move(cancel)) {}

  // Call one of these three first. Unlike the others, they give up on an unreachable target within minutes.
  Task<Result<std::vector<ResticSnapshot>>> list();
  // Whether this node's restic is known to save what BackupHost::has_unusual_link() finds.
  Task<bool> saves_unusual_links();
  // Returns the snapshots.
  Task<Result<std::vector<ResticSnapshot>>> create_if_missing();
  // Fails with kNotFound if the repository or one of the snapshots is missing.
  Task<Result<>> find(std::set<std::string> snapshots);
  // Returns the key of an SFTP server that the target does not know yet, after a first call.
  std::string learned_host_key() const;
  // The name comes from another node, and becomes a part of paths.
  Result<> check_name() const;
  // Returns a directory that lasts as long as restic's cache, but which restic cannot write to.
  std::string manifest_dir() const;

  // A copy of these two has a flaw if it lacks entries that cannot be read.
  // restic skips the files that have the same size, mtime, ctime and inode in the snapshot `parent`. Without
  // a parent, it reads all. The path must have no symbolic link, and may be a regular file. The patterns are
  // relative to it.
  Task<Result<BackupCopy>> add_live_directory(std::string dir, std::string parent,
                                              std::vector<std::string> excluded_patterns = {});
  // A clone has new inodes and ctimes each time, so only sizes and mtimes are compared.
  Task<Result<BackupCopy>> add_clone(std::string dir, std::string parent);
  // The snapshot has the files in kResticFilesDir + "/backup". It also reserves space for remove().
  Task<Result<BackupCopy>> add_files(std::map<std::string, std::string> files, std::vector<std::string> tags,
                                     std::string host_name);
  Task<Result<BackupCopy>> add_stream(std::string file_name, Producer producer);

  // Restores the snapshot of a directory into `dir`, and syncs it. It leaves the `excluded` paths alone,
  // which are literal and relative to `dir`.
  Task<Result<>> extract(std::string snapshot, std::string dir, std::vector<std::string> excluded = {});
  // Restores the snapshot of a regular file atomically. Fails with kConflict if `path` exists.
  Task<Result<>> extract_file(std::string snapshot, std::string path);
  // Says which extended attributes extract() could not restore, if any.
  const std::string& extract_warning() const { return extract_warning_; }
  // Writes a file, or a directory as a tar archive.
  Task<Result<>> dump(std::string snapshot, std::string path, Sink sink);
  Task<Result<std::string>> read(std::string snapshot, std::string path, size_t limit_bytes);

  // Also deletes the data that no other snapshot has. Without snapshots, it does only that. On a full target,
  // it uses the reserved space.
  Task<Result<>> remove(std::vector<std::string> snapshots);
  Task<Result<>> check(int percent_of_data);

  // For commands that need no lock.
  Task<Result<>> run(ResticJob job, Sink output, Producer input = nullptr);
  // Runs `restic restore` with the arguments of the job.
  Task<Result<>> restore_and_sync(ResticJob job);

  bool refuses_linked_destinations = false;  // A restore then fails if that path has a symbolic link.

 private:
  std::string cache_dir() const { return host_.cache_dir + "/" + access_.name; }
  Result<ResticJob> complete(ResticJob job) const;
  Task<Result<>> run_once(ResticJob job, Sink output, Producer input);
  Task<Result<>> run_locked(ResticJob job, Sink output, Producer input = nullptr);
  Task<Result<std::string>> run_briefly(ResticJob job);
  Task<Result<BackupCopy>> add(ResticJob job, Producer input = nullptr);
  Task<Result<std::string>> restore(ResticJob job);
  Task<void> change_reserve(const char* command);
  Task<Result<>> remove_with_little_space(std::vector<std::string> snapshots);

  const ResticHost& host_;
  const RepositoryAccess access_;
  const Cancel cancel_;
  std::string extract_warning_;
  std::string restic_errors_;  // the standard error of the last failed run_once()
};

// Deletes the caches of all repositories of items but these.
Task<void> remove_other_caches(const ResticHost& host, std::vector<std::string> repositories);

}  // namespace panal
