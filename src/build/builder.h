// docker build, the classic way: each step makes an image of the one before, and a step whose key was met
// before is not done again.
//
// A build's folder (<data>/builds/<id>) holds its context, what it downloads and its mounts; it goes with the
// build, also after a daemon's death. Steps are images with `build_key` (engine/images/build_cache.cc): they
// are the cache. Stages that the target does not need are left out; the others run side by side as far as
// they do not need each other.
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
  std::optional<std::string> dockerfile_text;  // instead of the context's
  std::vector<std::string> tags, cache_from;
  std::map<std::string, std::optional<std::string>> args;  // --build-arg; nothing: named without a value
  std::map<std::string, std::string> labels;
  bool no_cache = false, pull = false, quiet = false, keep_containers = false;
  bool keep_failed_containers = false;
  bool squash = false;                    // the layers above the target's base become one
  std::set<std::string> no_cache_stages;  // by name, in lower case
  bool keep_image = true;                 // false: its files are all that is wanted
  std::optional<ImagePlatform> platform;
  std::string network = "default";
  bool allow_host_network = false;            // the client granted the network.host entitlement
  HostConfig host;                            // limits and options of RUN's containers
  std::map<std::string, RegistryAuth> auths;  // by registry, as X-Registry-Config has them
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

/// Digests of copies from sources that are known by their identity (an image's id, a context's digest): they
/// need not be read again.
class CopyDigestCache {
 public:
  const CopyDigest* find(const std::string& key) const;
  void insert(std::string key, CopyDigest digest);

 private:
  std::map<std::string, CopyDigest> digests_;
  std::deque<std::string> order_;  // the oldest goes first
};

/// One build. open(), run(), close(), each once; halt() at any time.
class Build {
 public:
  Build(BuildDeps& deps, CacheMounts& cache_mounts, CopyDigestCache& copy_digests, BuildRequest request);
  /// Takes the context and reads the Dockerfile; nothing is built before all of it is understood.
  Task<Result<>> open(Source body, BuildClient* client = nullptr);
  /// The same with the Dockerfile's text; `client` is asked for the rest, and lives as long as the build.
  Task<Result<>> open(std::string dockerfile, BuildClient& client);
  /// Instead of open() and run(): downloads a remote context and returns its directory, valid until close().
  Task<Result<std::string>> fetch_remote_context(std::string url, BuildClient& client);
  size_t stage_count() const { return file_.stages.size(); }
  /// What each stage has become, after run(); the last one is the result.
  std::vector<std::string> stage_images() const;
  /// What open() has read.
  const Dockerfile& file() const { return file_; }
  const std::string& dockerfile_text() const { return dockerfile_text_; }
  const BuildPlan& plan() const { return plan_; }
  /// ARG before the first FROM, and the platforms.
  std::optional<std::string> global_arg(const std::string& name) const;
  /// The image's id.
  Task<Result<std::string>> run(BuildReporter& reporter);
  Task<void> close();
  void cancel() { cancel_->cancel(); }
  /// Of the RUN that failed; 0: something else did.
  int exit_code() const { return exit_code_; }
  /// Of the Dockerfile, where it failed; 0: elsewhere.
  int failed_line() const { return failed_line_; }
  /// With exit_code(): what was run.
  const std::string& failed_command() const { return failed_command_; }
  /// The result's files, until close().
  Task<Result<std::string>> mount_result(std::string image_id);
  /// One tree of several roots, each in the folder that it is given; "": it is the tree itself.
  Task<Result<RootfsView>> combine_roots(std::map<std::string, std::string> roots);
  const std::vector<std::string>& tags() const { return request_.tags; }
  /// --build-arg that no ARG took.
  std::vector<std::string> unused_args() const;

 private:
  friend class StageBuilder;
  struct StageArguments {
    std::map<std::string, std::optional<std::string>> values;
    std::set<std::string> overriding_env;  // that came after an ENV of the same name: with BuildKit they win
  };
  struct StageResult {
    bool finished = false;
    std::string image_id, base_id;
    StageArguments arguments;
    std::vector<std::unique_ptr<Images::Pin>> pins;
  };
  Task<Result<>> load_context(Source body);
  Task<Result<>> load_remote_context();
  /// What an address has: a repository, an archive, or a Dockerfile.
  Task<Result<BuildContext>> fetch_context(std::string url, bool keep_git_dir = false);
  Task<Result<>> extract_context(Source tar, std::string root);
  /// The folder of a repository's files; `remote` as image/git_reference.h reads it.
  Task<Result<std::string>> check_out_repository(std::string remote, bool keep_git_dir,
                                                 std::string commit = {});
  Result<> create_work_dir();
  Result<> read_dockerfile();
  Result<> parse_and_plan(std::string_view dockerfile);
  /// Before anything is read from the context. `whole`: also what no step of the Dockerfile names.
  Task<Result<>> ensure_context(bool entire_context = false);
  Task<Result<std::optional<NamedContext>>> find_named_context(std::string name);
  Result<> resolve_global_args();
  /// The value of a --build-arg; empty when there is none.
  std::string build_arg(const std::string& name) const;
  Task<void> run_stage(size_t stage_index, BuildReporter& reporter);
  /// Waits for a stage that was planned for nobody, since only ONBUILD of a base image names it.
  Task<Result<>> ensure_stage(size_t stage_index);
  /// An image by name, from a registry or another node of the swarm when it is not here or `pull` is asked
  /// for.
  Task<Result<std::string>> ensure_image(std::string name, std::optional<ImagePlatform> platform,
                                         ProgressCallback report);
  /// The folder; its "merged" is the root.
  Task<Result<std::string>> mount_image(std::string id,
                                        LayerStore::IdMapping ids = LayerStore::IdMapping::kAsStored);
  std::string new_path(const std::string& kind) { return dir_ + "/" + kind + std::to_string(++path_count_); }
  bool is_cancelled() const { return cancel_->is_cancelled(); }
  std::string dockerfile_name() const;  // of the Dockerfile, as errors have it

  BuildDeps& deps_;
  CacheMounts& cache_mounts_;
  CopyDigestCache& copy_digests_;
  BuildRequest request_;
  std::string dir_;
  BuildContext context_;
  BuildClient* client_ = nullptr;
  enum class ContextState {
    kNotLoaded,
    kPartial,
    kComplete
  } context_state_ = ContextState::kNotLoaded;  // of the client's context
  AsyncMutex context_mutex_;
  std::string dockerfile_text_;  // of the Dockerfile
  Dockerfile file_;
  BuildPlan plan_;
  std::map<std::string, std::string> global_args_;  // ARG before FROM, and the platforms
  std::set<std::string> declared_args_;             // names that some ARG has
  std::set<std::string> pulling_;                   // images under way
  std::map<std::string, std::string> pulled_;       // and the ids of those that this build has brought
  Event pull_finished_;
  std::vector<StageResult> results_;
  std::vector<CacheImage> cache_images_;
  std::map<std::string, BuildContext> remote_contexts_;  // of --build-context, by address
  Event stage_finished_;
  std::function<void(size_t stage_index)> start_stage_;
  std::shared_ptr<CancelToken> cancel_ = std::make_shared<CancelToken>();
  std::optional<Error> failure_;
  std::optional<int64_t> epoch_;  // SOURCE_DATE_EPOCH
  int exit_code_ = 0, failed_line_ = 0;
  std::string failed_command_;
  int path_count_ = 0;
};

class Builder {
 public:
  explicit Builder(BuildDeps deps)
      : deps_(std::move(deps)), cache_mounts_(deps_.loop, deps_.dir + "/cache") {}
  /// What builds of a daemon that was killed have left: looked for at once, removed beside what comes then.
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
