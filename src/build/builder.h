// docker build, the classic way: each step makes an image of the one before, and a step whose key was met
// before is not done again.
//
// A build's folder (<data>/builds/<id>) holds its context, what it downloads and its mounts; it goes with the
// build, also after a daemon's death. Steps are images with `build_key` (node/images/builds.cc): they are the
// cache. Stages that the target does not need are left out; the others run side by side as far as they do not
// need each other.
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

struct BuildParts {
  Loop& loop;
  Entropy& entropy;
  Containers& containers;
  Images& images;
  ImagePull& pull;
  ImagePeers& peers;
  Layers& layers;
  Files& files;
  HttpClient& http;
  Repositories& repositories;
  std::string dir;
};

/// Digests of copies from sources that are known by their identity (an image's id, a context's digest): they
/// need not be read again.
class CopyMemo {
 public:
  const CopyDigest* find(const std::string& key) const;
  void keep(std::string key, CopyDigest digest);

 private:
  std::map<std::string, CopyDigest> known_;
  std::deque<std::string> order_;  // the oldest goes first
};

/// One build. open(), run(), close(), each once; halt() at any time.
class Build {
 public:
  Build(BuildParts& parts, CacheMounts& caches, CopyMemo& memo, BuildRequest request);
  /// Takes the context and reads the Dockerfile; nothing is built before all of it is understood.
  Task<Result<>> open(Source body, BuildClient* client = nullptr);
  /// The same with the Dockerfile's text; `client` is asked for the rest, and lives as long as the build.
  Task<Result<>> open(std::string dockerfile, BuildClient& client);
  /// Instead of open() and run(): downloads a remote context and returns its directory, valid until close().
  Task<Result<std::string>> fetch(std::string address, BuildClient& client);
  size_t stages() const { return file_.stages.size(); }
  /// What each stage has become, after run(); the last one is the result.
  std::vector<std::string> stage_images() const;
  /// What open() has read.
  const Dockerfile& file() const { return file_; }
  const std::string& text() const { return text_; }
  const BuildPlan& plan() const { return plan_; }
  /// ARG before the first FROM, and the platforms.
  std::optional<std::string> global(const std::string& name) const;
  /// The image's id.
  Task<Result<std::string>> run(BuildReport& report);
  Task<void> close();
  void halt() { halt_->halt(); }
  /// Of the RUN that failed; 0: something else did.
  int exit_code() const { return exit_code_; }
  /// Of the Dockerfile, where it failed; 0: elsewhere.
  int failed_line() const { return failed_line_; }
  /// With exit_code(): what was run.
  const std::string& failed_command() const { return failed_command_; }
  /// The result's files, until close().
  Task<Result<std::string>> result_root(std::string image_id);
  /// One tree of several roots, each in the folder that it is given; "": it is the tree itself.
  Task<Result<Tree>> tree_of(std::map<std::string, std::string> roots);
  const std::vector<std::string>& tags() const { return request_.tags; }
  /// --build-arg that no ARG took.
  std::vector<std::string> unused_args() const;

 private:
  friend class StageRun;
  struct StageArguments {
    std::map<std::string, std::optional<std::string>> values;
    std::set<std::string> late;  // that came after an ENV of the same name: with BuildKit they win
  };
  struct StageResult {
    bool ended = false;
    std::string image_id, base_id;
    StageArguments arguments;
    std::vector<std::unique_ptr<Images::Pin>> pins;
  };
  Task<Result<>> take_context(Source body);
  Task<Result<>> take_remote();
  /// What an address has: a repository, an archive, or a Dockerfile.
  Task<Result<BuildContext>> fetch_context(std::string url, bool keep_git_dir = false);
  Task<Result<>> unpack(Source tar, std::string root);
  /// The folder of a repository's files; `remote` as image/git_reference.h reads it.
  Task<Result<std::string>> check_out(std::string remote, bool keep_git_dir, std::string commit = {});
  Result<> begin();
  Result<> read_dockerfile();
  Result<> understand(std::string_view dockerfile);
  /// Before anything is read from the context. `whole`: also what no step of the Dockerfile names.
  Task<Result<>> need_context(bool whole = false);
  Task<Result<std::optional<NamedContext>>> named(std::string name);
  Result<> take_globals();
  /// The value of a --build-arg; empty when there is none.
  std::string argument(const std::string& name) const;
  Task<void> run_stage(size_t at, BuildReport& report);
  /// Waits for a stage that was planned for nobody, since only ONBUILD of a base image names it.
  Task<Result<>> need_stage(size_t at);
  /// An image by name, from a registry or another node of the swarm when it is not here or `pull` is asked
  /// for.
  Task<Result<std::string>> image_named(std::string name, std::optional<ImagePlatform> platform,
                                        Report report);
  /// The folder; its "merged" is the root.
  Task<Result<std::string>> mount_image(std::string id, Layers::Ids ids = Layers::Ids::kAsStored);
  std::string new_path(const std::string& kind) { return dir_ + "/" + kind + std::to_string(++paths_made_); }
  bool halted() const { return halt_->halted(); }
  std::string file_name() const;  // of the Dockerfile, as errors have it

  BuildParts& parts_;
  CacheMounts& caches_;
  CopyMemo& memo_;
  BuildRequest request_;
  std::string dir_;
  BuildContext context_;
  BuildClient* client_ = nullptr;
  enum class Taken { kNothing, kPaths, kAll } taken_ = Taken::kNothing;  // of the client's context
  AsyncMutex taking_;
  std::string text_;  // of the Dockerfile
  Dockerfile file_;
  BuildPlan plan_;
  std::map<std::string, std::string> globals_;  // ARG before FROM, and the platforms
  std::set<std::string> declared_;              // names that some ARG has
  std::set<std::string> pulling_;               // images under way
  std::map<std::string, std::string> pulled_;   // and the ids of those that this build has brought
  Event pull_ended_;
  std::vector<StageResult> results_;
  std::vector<CacheImage> cache_images_;
  std::map<std::string, BuildContext> fetched_;  // of --build-context, by address
  Event stage_ended_;
  std::function<void(size_t at)> start_stage_;
  std::shared_ptr<Halt> halt_ = std::make_shared<Halt>();
  std::optional<Error> failure_;
  std::optional<int64_t> epoch_;  // SOURCE_DATE_EPOCH
  int exit_code_ = 0, failed_line_ = 0;
  std::string failed_command_;
  int paths_made_ = 0;
};

class Builder {
 public:
  explicit Builder(BuildParts parts)
      : parts_(std::move(parts)), caches_(parts_.loop, parts_.dir + "/cache") {}
  /// What builds of a daemon that was killed have left: looked for at once, removed beside what comes then.
  Task<void> collect();
  std::unique_ptr<Build> start(BuildRequest request) {
    return std::make_unique<Build>(parts_, caches_, memo_, std::move(request));
  }
  CacheMounts& caches() { return caches_; }

 private:
  BuildParts parts_;
  CacheMounts caches_;
  CopyMemo memo_;
};

}  // namespace panal
