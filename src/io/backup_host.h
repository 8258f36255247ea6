// What off-site backups need from the host: restic in a sandbox, and operations on whole directory trees.
// sys/backup implements it.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/cancel_token.h"
#include "io/stream.h"

namespace panal {

// Where restic sees the directories and files of a ResticJob.
inline constexpr const char* kResticRepositoryDir = "/repository";
inline constexpr const char* kResticCacheDir = "/cache";
inline constexpr const char* kResticDataDir = "/data";
inline constexpr const char* kResticRestoreDir = "/restore";  // It has kResticDataDir.
inline constexpr const char* kResticFilesDir = "/files";

inline constexpr const char* kIndexRepository = "index";
// panal-unpack reports a missing repository in a directory with restic's own words.
inline constexpr const char* kNoRepositoryMessage = "unable to open config file: no such file or directory";

// The two files that `restic init` writes.
struct NewRepository {
  std::string key_id, key;
  std::string config;  // in Base64
};

template <class A>
void fields(A& a, NewRepository& files) {
  a("key_id", files.key_id);
  a("key", files.key);
  a("config", files.config);
}

// One run of restic. It sees only what the job names, and shares nothing but the network with the host.
struct ResticJob {
  std::vector<std::string> args;
  std::map<std::string, std::string> env;
  std::string hostname;
  std::map<std::string, std::string> files;  // by path below kResticFilesDir; they stay in memory
  std::string cache_dir;
  std::string source_dir;       // read-only
  std::string destination_dir;  // of a restore
  // Set if the target is a directory. restic sees only the subdirectory `repository`.
  std::string target_dir, repository;
  bool creates_repository = false;
  NewRepository
      new_repository;      // If set, an empty repository directory gets these files, and restic does not run.
  std::string ssh_config;  // Set if restic needs ssh.
  bool refuses_linked_source = false;  // The job fails if its directory of data has a link in its path.
  bool sends_errors_to_output = false;
};

template <class A>
void fields(A& a, ResticJob& job) {
  a("args", job.args);
  a("env", job.env);
  a("hostname", job.hostname);
  a("files", job.files);
  a("cache_dir", job.cache_dir);
  a("source_dir", job.source_dir);
  a("destination_dir", job.destination_dir);
  a("target_dir", job.target_dir);
  a("repository", job.repository);
  a("creates_repository", job.creates_repository);
  a("new_repository", job.new_repository);
  a("ssh_config", job.ssh_config);
  a("refuses_linked_source", job.refuses_linked_source);
  a("sends_errors_to_output", job.sends_errors_to_output);
}

// An earlier reading of a directory that containers may write to.
struct EarlierPass {
  WallTime started;            // zero if there is none
  bool was_disturbed = false;  // Files have changed while it ran.
};

struct PreparedPass {
  WallTime started;  // A file that is written after this time has a ctime after it.
  // Whether each file that differs from what the earlier pass has read has another inode or ctime.
  bool shows_all_changes = false;
};

// File times come from a clock that lags by up to one timer tick.
inline constexpr Duration kFileClockLag = std::chrono::milliseconds(10);

// What has happened to a tree since some time.
struct TreeSurvey {
  bool has_changed = false;        // A tree that cannot be read counts as changed.
  bool has_changed_entry = false;  // among those that can be read
  bool has_exact_times = true;     // Otherwise, its file system can hide a change.
  int64_t entry_count = 0, size_bytes = 0, allocated_bytes = 0;
  int64_t changed_bytes = 0;  // the size of the files that have changed
};

// Where a LocalCopyJob puts the copy, below its `dir`.
inline constexpr const char* kLocalCopyData = "/data";
// The copier's record has the copy's path with this suffix. Whoever else changes the copy removes it first.
inline constexpr const char* kLocalCopyRecordSuffix = ".panal-record";

// The space that a copy leaves free: a share of its file system, up to a limit.
struct SpaceReserve {
  uint64_t percent = 10, max_bytes = INT64_MAX;
  uint64_t bytes_of(uint64_t total_bytes) const { return std::min(total_bytes / 100 * percent, max_bytes); }
};

// The copy of a directory or a file. Running the job again updates the copy.
struct LocalCopyJob {
  std::string source, dir;  // `source` must have no symbolic link.
  int64_t allocated_bytes = 0;
  // A file with a ctime before this Unix time gets another one with its next change.
  int64_t settled_before_seconds = 0;
  std::vector<std::string> excluded = {};  // relative to `source`
  SpaceReserve reserve = {};
  std::string disk_name = "the data root's disk";  // for the error about the reserve
  // A checkpoint may replace its source. It is synced, has the sockets and SELinux labels, and leaves out
  // other file systems instead of failing. Its `dir` must exist, and have no symbolic link.
  bool is_checkpoint = false;
};

template <class A>
void fields(A& a, LocalCopyJob& job) {
  a("source", job.source);
  a("dir", job.dir);
  a("allocated_bytes", job.allocated_bytes);
  a("settled_before_seconds", job.settled_before_seconds);
  a("excluded", job.excluded);
  a("reserve_percent", job.reserve.percent);
  a("reserve_max_bytes", job.reserve.max_bytes);
  a("disk_name", job.disk_name);
  a("is_checkpoint", job.is_checkpoint);
}

class BackupHost {
 public:
  virtual ~BackupHost() = default;
  // `input` may be null. An error has restic's standard error. restic is killed if `cancel` fires, if
  // `output` fails or if the daemon ends.
  virtual Task<Result<>> run_restic(ResticJob job, Source input, Sink output,
                                    std::shared_ptr<CancelToken> cancel) = 0;
  // Call it before restic reads a directory that containers may write to.
  virtual Task<Result<PreparedPass>> prepare_pass(std::string dir, EarlierPass earlier) = 0;
  virtual Task<TreeSurvey> survey(std::string dir, WallTime since) = 0;
  // It is false if the path cannot be examined.
  virtual Task<bool> is_gone_or_changed(std::string path, WallTime since) = 0;
  // Whether the tree has a symbolic link with extended attributes, or with a target that is not UTF-8.
  virtual Task<bool> has_unusual_link(std::string dir) = 0;
  // Whether a container's writable layer has a file that Compose has copied into it.
  virtual Task<bool> has_injected_file(std::string layer, WallTime container_created) = 0;
  // Fails instead of leaving less than a tenth of the disk free.
  virtual Task<Result<>> update_local_copy(LocalCopyJob job, std::shared_ptr<CancelToken> cancel) = 0;
  // Takes the manifests of two snapshots of a cluster volume. Returns whether files with the same path, size
  // and mtime have the same data in both.
  virtual Task<Result<bool>> mtimes_show_all_changes(std::string old_manifest, std::string new_manifest) = 0;
  // Copies a file or a directory of the daemon.
  virtual Task<Result<>> copy_tree(std::string from, std::string to) = 0;
  virtual Task<Result<>> sync_file_system(std::string dir) = 0;
  virtual Task<bool> share_file_system(std::string dir, std::string other_dir) = 0;
};

}  // namespace panal
