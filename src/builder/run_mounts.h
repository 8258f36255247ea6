// Prepares the --mount flags of one RUN instruction on the host, and collects what its container needs.
// Secrets and agent sockets are mounted from a tmpfs. Their --mount flags are part of the cache key, but
// their content is not. The caller must call release(), even after a failure.
#pragma once
#include "builder/cache/mounts.h"
#include "builder/stage_state.h"
#include "dockerfile/mounts.h"

namespace panal {

class RunMounts {
 public:
  explicit RunMounts(StageState& stage) : stage_(stage), deps_(stage.deps()), layers_(deps_.engine.layers) {}

  Task<Result<>> prepare(const Instruction& instruction);
  // Mounts an executable file with this content at `target`.
  Result<> add_script(const std::string& content, const std::string& target);
  Task<void> release();

  const std::vector<Mount>& mounts() const { return mounts_; }
  // The mounts' part of the step's cache key.
  const std::string& cache_key() const { return cache_key_; }
  // Identifies the files of the bind mounts, or is empty if there are none. Its digest becomes part of the
  // step's history text, by which an imported cache is searched.
  const std::string& bound_content() const { return bound_content_; }
  // Variables such as SSH_AUTH_SOCK.
  const std::vector<std::string>& environment() const { return environment_; }
  // Variables that must not be stored in the container's record.
  const std::vector<std::string>& secret_environment() const { return secret_environment_; }

 private:
  Task<Result<>> add(RunMount mount);
  Task<Result<>> add_bind(const RunMount& mount);
  std::string cache_directory_key(const RunMount& mount) const;
  Task<Result<>> acquire_caches(const std::vector<RunMount>& mounts);
  Task<Result<>> add_cache(const RunMount& mount);
  Task<Result<>> seed_cache(const RunMount& mount, std::string cache_dir);
  void add_tmpfs(const RunMount& mount);
  Task<Result<>> add_secret(const RunMount& mount);
  Task<Result<>> add_ssh_agent(const RunMount& mount);
  void add_host_path(const std::string& source, const std::string& target, bool read_only);
  Result<std::string> bind_inside(const std::string& root, const std::string& path);

  StageState& stage_;
  const StageDeps& deps_;
  LayerStore& layers_;
  std::vector<Mount> mounts_;
  std::string cache_key_, bound_content_;
  std::vector<std::string> environment_, secret_environment_;

  // Resources that release() frees, in this order.
  std::map<std::string, CacheDirectory> caches_;  // by cache_directory_key()
  std::vector<std::string> binds_;
  std::vector<std::unique_ptr<LocalListener>> agents_;
  std::vector<std::string> tmpfs_dirs_;
  std::vector<std::string> roots_;
};

}  // namespace panal
