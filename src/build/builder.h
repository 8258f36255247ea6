// Builds images from a Dockerfile, for both the classic API and BuildKit clients. Each step creates an image
// from the previous one and records its cache key in `Image::build_key`, so those images are the build cache.
// Stages that the target does not need are skipped, and independent stages run concurrently.
//
// A build keeps its context, downloads and mounts in <data>/builds/<id>. That directory is removed when the
// build closes, or at the next startup if the daemon was killed.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "build/build_client.h"
#include "build/cache/mounts.h"
#include "build/reporter.h"
#include "dockerfile/plan.h"
#include "engine/containers/containers.h"
#include "engine/images/peers.h"
#include "engine/images/pull.h"
#include "io/git_client.h"

namespace panal {

struct BuildRequest {
  std::string dockerfile = "Dockerfile", remote, target;
  std::optional<std::string> dockerfile_text;  // replaces the file in the context
  std::vector<std::string> tags, cache_from;
  std::map<std::string, std::optional<std::string>> args;  // --build-arg; nullopt if it has no value
  std::map<std::string, std::string> labels;
  bool no_cache = false, pull = false, quiet = false, keep_containers = false;
  bool keep_failed_containers = false;
  bool squash = false;                    // merges the layers above the target's base
  std::set<std::string> no_cache_stages;  // lowercase stage names
  bool keep_image = true;                 // false if only the files are exported
  std::optional<ImagePlatform> platform;
  std::string network = "default";
  bool allow_host_network = false;            // the client granted the network.host entitlement
  HostConfig host;                            // limits and options for RUN containers
  std::map<std::string, RegistryAuth> auths;  // by registry, from X-Registry-Config
};

struct BuildDeps {
  Loop& loop;
  Entropy& entropy;
  Containers& containers;
  Images& images;
  ImagePuller& pull;
  ImagePeers& peers;
  LayerStore& layers;
  RootfsFiles& files;
  HttpClient& http;
  GitClient& repositories;
  std::string dir;
};

// Caches the digests of COPY sources that have a stable identity (an image ID or a context digest), so that
// later builds do not read those files again.
class CopyDigestCache {
 public:
  const CopyDigest* find(const std::string& key) const;
  void insert(std::string key, CopyDigest digest);

 private:
  std::map<std::string, CopyDigest> digests_;
  std::deque<std::string> order_;  // insertion order, for eviction
};

// One build. The caller calls open(), run() and close() once each, in that order, and may call cancel() at
// any time.
class Build {
 public:
  Build(BuildDeps& deps, CacheMounts& cache_mounts, CopyDigestCache& copy_digests, BuildRequest request);
  // Loads the context and parses the Dockerfile. No step runs unless the whole Dockerfile is valid.
  Task<Result<>> open(Source body, BuildClient* client = nullptr);
  // Parses a Dockerfile that the caller provides. The context is requested from `client` on demand, so
  // `client` must outlive the build.
  Task<Result<>> open(std::string dockerfile, BuildClient& client);
  // Downloads a remote context without building it. The returned directory is valid until close().
  Task<Result<std::string>> fetch_remote_context(std::string url, BuildClient& client);
  size_t stage_count() const { return file_.stages.size(); }
  // Returns the image ID of each stage that run() has built.
  std::vector<std::string> stage_images() const;
  // These three are valid after open().
  const Dockerfile& file() const { return file_; }
  const std::string& dockerfile_text() const { return dockerfile_text_; }
  const BuildPlan& plan() const { return plan_; }
  // Looks up an ARG declared before the first FROM, or a predefined platform argument.
  std::optional<std::string> global_arg(const std::string& name) const;
  // Builds all needed stages and returns the ID of the resulting image.
  Task<Result<std::string>> run(BuildReporter& reporter);
  Task<void> close();
  void cancel() { cancel_->cancel(); }
  // The exit code of the RUN instruction that failed, or 0 if none did.
  int exit_code() const { return exit_code_; }
  // The Dockerfile line of the failure, or 0 if the failure has no line.
  int failed_line() const { return failed_line_; }
  // The command that exited with exit_code().
  const std::string& failed_command() const { return failed_command_; }
  // Mounts an image and returns its root directory, which is valid until close().
  Task<Result<std::string>> mount_result(std::string image_id);
  // Combines several roots into one tree. Each key is the subdirectory for its root; the key "" makes that
  // root the whole tree.
  Task<Result<RootfsView>> combine_roots(std::map<std::string, std::string> roots);
  const std::vector<std::string>& tags() const { return request_.tags; }
  // Returns the --build-arg names that no ARG declared.
  std::vector<std::string> unused_args() const;

 private:
  friend class StageBuilder;
  struct StageArguments {
    std::map<std::string, std::optional<std::string>> values;
    // Arguments declared after an ENV of the same name. In BuildKit they take precedence.
    std::set<std::string> overriding_env;
  };
  struct StageResult {
    bool finished = false;
    std::string image_id, base_id;
    StageArguments arguments;
    std::vector<std::unique_ptr<Images::Pin>> pins;
  };
  Task<Result<>> load_context(Source body);
  Task<Result<>> load_remote_context();
  // Downloads a context from a Git repository, an archive URL or a Dockerfile URL.
  Task<Result<BuildContext>> fetch_context(std::string url, bool keep_git_dir = false);
  Task<Result<>> extract_context(Source tar, std::string root);
  // Checks out a Git repository and returns its directory. See image/git_reference.h for the syntax of
  // `remote`.
  Task<Result<std::string>> check_out_repository(std::string remote, bool keep_git_dir,
                                                 std::string commit = {});
  Result<> create_work_dir();
  Result<> read_dockerfile();
  Result<> parse_and_plan(std::string_view dockerfile);
  // Must be called before reading from the context. Unless `entire_context` is set, only the paths that the
  // Dockerfile names are transferred.
  Task<Result<>> ensure_context(bool entire_context = false);
  Task<Result<std::optional<NamedContext>>> find_named_context(std::string name);
  Result<> resolve_global_args();
  // Returns the value of a --build-arg, or "" if it is not set.
  std::string build_arg(const std::string& name) const;
  Task<void> run_stage(size_t stage_index, BuildReporter& reporter);
  // Builds a stage and waits for it. The plan omits a stage that only an ONBUILD trigger of a base image
  // refers to.
  Task<Result<>> ensure_stage(size_t stage_index);
  // Returns the ID of the named image. If it is missing or --pull is set, it is fetched from a registry or
  // another swarm node.
  Task<Result<std::string>> ensure_image(std::string name, std::optional<ImagePlatform> platform,
                                         ProgressCallback report);
  // Mounts an image and returns the mount directory. The root file system is its subdirectory "merged".
  Task<Result<std::string>> mount_image(std::string id,
                                        LayerStore::IdMapping ids = LayerStore::IdMapping::kAsStored);
  std::string new_path(const std::string& kind) { return dir_ + "/" + kind + std::to_string(++path_count_); }
  bool is_cancelled() const { return cancel_->is_cancelled(); }
  std::string dockerfile_name() const;  // the name used in error messages

  BuildDeps& deps_;
  CacheMounts& cache_mounts_;
  CopyDigestCache& copy_digests_;
  BuildRequest request_;
  std::string dir_;
  BuildContext context_;
  BuildClient* client_ = nullptr;
  enum class ContextState { kNotLoaded, kPartial, kComplete } context_state_ = ContextState::kNotLoaded;
  AsyncMutex context_mutex_;
  std::string dockerfile_text_;
  Dockerfile file_;
  BuildPlan plan_;
  std::map<std::string, std::string> global_args_;  // ARGs before FROM, and platform arguments
  std::set<std::string> declared_args_;
  std::set<std::string> pulling_;              // pulls in progress, by name and platform
  std::map<std::string, std::string> pulled_;  // image IDs of finished pulls, by the same key
  Event pull_finished_;
  std::vector<StageResult> results_;
  std::vector<CacheImage> cache_images_;
  std::map<std::string, BuildContext> remote_contexts_;  // --build-context downloads, by URL
  Event stage_finished_;
  std::function<void(size_t stage_index)> start_stage_;
  std::shared_ptr<CancelToken> cancel_ = std::make_shared<CancelToken>();
  std::optional<Error> failure_;
  std::optional<int64_t> epoch_;  // SOURCE_DATE_EPOCH
  int exit_code_ = 0, failed_line_ = 0;
  std::string failed_command_;
  int path_count_ = 0;
};

// Creates builds and owns the state that they share: the cache mounts and the COPY digest cache.
class Builder {
 public:
  explicit Builder(BuildDeps deps)
      : deps_(std::move(deps)), cache_mounts_(deps_.loop, deps_.dir + "/cache") {}
  // Removes the build directories that a killed daemon left behind. It lists them before it first suspends,
  // so new builds may start while it runs.
  Task<void> remove_stale_dirs();
  std::unique_ptr<Build> create_build(BuildRequest request) {
    return std::make_unique<Build>(deps_, cache_mounts_, copy_digests_, std::move(request));
  }
  CacheMounts& cache_mounts() { return cache_mounts_; }

 private:
  BuildDeps deps_;
  CacheMounts cache_mounts_;
  CopyDigestCache copy_digests_;
};

}  // namespace panal
