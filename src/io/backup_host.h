// What off-site backups need from the host: restic in a sandbox, and two operations on whole directory trees.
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
  std::string ssh_config;  // Set if restic needs ssh.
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
  a("ssh_config", job.ssh_config);
}

// How a tree has changed since some time. A tree that cannot be read has both.
struct TreeChanges {
  bool has_any = false;
  bool has_backdated_file = false;  // A file has changed although its mtime does not show it.
};

class BackupHost {
 public:
  virtual ~BackupHost() = default;
  // `input` may be null. An error has restic's standard error. restic is killed if `cancel` fires, if
  // `output` fails or if the daemon ends.
  virtual Task<Result<>> run_restic(ResticJob job, Source input, Sink output,
                                    std::shared_ptr<CancelToken> cancel) = 0;
  virtual Task<TreeChanges> scan(std::string dir, WallTime since) = 0;
  virtual Task<Result<>> sync_file_system(std::string dir) = 0;
  virtual Task<bool> share_file_system(std::string dir, std::string other_dir) = 0;
};

}  // namespace panal
