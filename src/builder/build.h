// One build of a Dockerfile for one platform. It owns the workspace, the contexts and the results of the
// stages. Each step creates an image from the previous one and records its cache key in `Image::build_key`,
// so those images are the build cache.
//
// The caller opens the build, may run it, and must close it. It may call cancel() at any time.
#pragma once
#include "builder/stage_deps.h"

namespace panal {

class Build {
 public:
  // `client` is null for a classic build. Otherwise it must outlive the build.
  Build(BuildDeps& deps, CacheMounts& cache_mounts, CopyDigestCache& copy_digests, BuildRequest request,
        BuildClient* client);

  // Loads the context from `body` or the request's URL, and parses the Dockerfile in it. No step runs unless
  // the whole Dockerfile is valid.
  Task<Result<>> open_with_context(Source body);
  // Parses a Dockerfile that the caller provides. The context is requested from the client on demand.
  Result<> open_with_dockerfile(const std::string& text);
  // Downloads a remote context for RemoteSources instead of building. The returned directory is valid until
  // close().
  Task<Result<std::string>> open_remote_files(std::string url);

  // Builds all needed stages, squashes and tags the resulting image as the request specifies, and returns its
  // ID.
  Task<Result<std::string>> run(BuildReporter& reporter);
  Task<void> close();
  void cancel() { cancel_->cancel(); }

  // These are valid once the build is open.
  const Dockerfile& file() const { return file_; }
  const std::string& dockerfile_text() const { return dockerfile_text_; }
  const BuildPlan& plan() const { return plan_; }
  const BuildArguments& arguments() const { return arguments_; }
  const std::vector<std::string>& tags() const { return request_.tags; }
  const std::optional<ImagePlatform>& platform() const { return request_.platform; }
  BuildWorkspace& workspace() { return workspace_; }

  // Returns the image ID of each stage that run() has built, for `--cache-to` with mode=max.
  std::vector<std::string> stage_images() const;
  // Set if the error of an open or run call belongs to an instruction or a stage.
  const std::optional<BuildFailure>& failure() const { return failure_; }

 private:
  Result<> prepare();
  std::string dockerfile_name() const;
  Result<std::string> load_dockerfile(const std::string& root) const;
  Result<std::vector<std::string>> load_dockerignore(const std::string& root) const;
  Result<> parse_and_plan(const std::string& text);
  Task<std::optional<BuildFailure>> run_stages(BuildReporter& reporter);
  Task<Result<std::string>> squash(const StageResult& target);

  BuildDeps& deps_;
  CacheMounts& cache_mounts_;
  CopyDigestCache& copy_digests_;
  BuildRequest request_;
  BuildClient* client_;
  std::shared_ptr<CancelToken> cancel_ = std::make_shared<CancelToken>();
  BuildArguments arguments_;
  BuildWorkspace workspace_;
  BaseImages base_images_;
  ContextFetcher fetcher_;
  BuildContexts contexts_;

  std::string dockerfile_text_;
  Dockerfile file_;
  BuildPlan plan_;
  std::optional<StageScheduler> stages_;  // from run() until close(); it pins the stages' images
  std::optional<Images::Pin> squashed_pin_;
  std::optional<BuildFailure> failure_;
};

// The entry point for building images, for both the classic API and BuildKit clients. It creates builds and
// owns the state that they share: the cache mounts and the digests of COPY sources.
class Builder {
 public:
  explicit Builder(BuildDeps deps)
      : deps_(std::move(deps)), cache_mounts_(deps_.loop, deps_.dir + "/cache") {}
  // Removes the build directories that a killed daemon left behind. It lists them before it first suspends,
  // so new builds may start while it runs.
  Task<void> remove_stale_dirs();
  std::unique_ptr<Build> create_build(BuildRequest request, BuildClient* client = nullptr) {
    return std::make_unique<Build>(deps_, cache_mounts_, copy_digests_, std::move(request), client);
  }
  CacheMounts& cache_mounts() { return cache_mounts_; }

 private:
  BuildDeps deps_;
  CacheMounts cache_mounts_;
  CopyDigestCache copy_digests_;
};

}  // namespace panal
