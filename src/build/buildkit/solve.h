// One build that a BuildKit client has requested, identified by its reference. It parses the request, runs a
// Build for each platform and exports the results. The calls that belong to it arrive on several connections.
#pragma once
#include "build/builder.h"
#include "build/buildkit/frontend_options.h"
#include "build/buildkit/outputs.h"
#include "build/buildkit/remote_cache.h"
#include "build/buildkit/remote_sources.h"
#include "build/buildkit/session/session.h"
#include "build/buildkit/step_reporter.h"
#include "build/buildkit/subrequests.h"
#include "build/cache/context_cache.h"
#include "engine/images/push.h"

namespace panal {

// The result of a solve. Another build of the same bake may hold it as an input and wait until it is
// finished.
struct SolveOutcome {
  bool finished = false;
  std::vector<ImagePusher::PlatformImage> images;  // empty if the build failed
  Error error;
  std::vector<std::unique_ptr<Images::Pin>> pins;
  Event changed;
};

struct BuildKitDeps {
  Loop& loop;
  Grpc& grpc;
  Builder& builder;
  Images& images;
  ImagePuller& pull;
  ImagePusher& push;
  Containers& containers;
  LayerStore& layers;
  RootfsFiles& files;
  std::string dir, boot_id;
  std::function<std::vector<std::string>()> host_gateways;
  ListenLocal listen;
};

// Returns whether the URL stands for a context that the client uploads as an archive.
inline bool is_upload(const std::string& url) { return url.starts_with("http://buildkit-session/"); }

class BuildKitSolve final : public BuildClient {
 public:
  BuildKitSolve(BuildKitDeps& deps, BuildKitSessions& sessions, ContextCache& contexts, std::string ref)
      : progress(deps.loop, ref),
        outcome(std::make_shared<SolveOutcome>()),
        sources(deps.loop, deps.builder, deps.layers),
        deps_(deps),
        sessions_(sessions),
        contexts_(contexts),
        ref_(std::move(ref)) {}

  // Loads and parses the Dockerfile. `inputs` are the other builds that it may refer to.
  Task<Result<>> open(FrontendOptions options, std::map<std::string, std::shared_ptr<SolveOutcome>> inputs);
  /// Downloads a remote source with the client's credentials, for `sources`.
  Task<Result<std::string>> fetch_source(kit::Definition definition);
  // Runs the build and exports the result as `request` specifies.
  Task<Result<kit::SolveResponse>> run();
  Task<void> close();
  void cancel();
  bool is_cancelled() const { return cancelled_; }
  // Converts an error to the status for the client, including its location in the Dockerfile.
  RpcStatus to_rpc_status(const Error& error) const;

  std::optional<kit::SolveRequest> request;  // set when Control.Solve arrives
  std::optional<kit::Return> returned;       // set when LLBBridge.Return arrives
  kit::BuildRecord record;                   // for the build history
  bool has_build() const { return !targets_.empty(); }
  // Empty unless the client sent a subrequest instead of a build.
  const SubrequestResult& subrequest_result() const { return subrequest_result_; }
  BuildKitProgress progress;
  std::shared_ptr<SolveOutcome> outcome;
  RemoteSources sources;
  Event changed;
  /// POST /build sets these before open(): its parameters, and the context in its body.
  BuildRequest defaults;
  Source body;

  Task<Result<BuildContext>> load_context(std::optional<std::vector<std::string>> paths) override;
  Task<Result<std::optional<NamedContext>>> find_named_context(std::string name) override;
  Task<Result<std::optional<std::string>>> get_secret(std::string id) override;
  Task<Result<std::unique_ptr<LocalListener>>> forward_ssh_agent(std::string id, std::string path) override;
  Task<std::vector<CacheImage>> import_caches() override;
  Task<Result<RegistryAuth>> get_credentials(std::string registry) override;

 private:
  std::string option(const std::string& name) const;
  Task<Result<std::shared_ptr<BuildKitSession>>> session_for(std::string dir);
  Task<Result<std::map<std::string, std::string>>> receive_files(std::string vertex_name, std::string status,
                                                                 DirectoryRequest request);
  // Transfers a directory once. With `force`, it is synchronized again.
  Task<Result<BuildContext>> sync_directory(std::string name, std::optional<std::vector<std::string>> paths,
                                            bool force);
  std::string context_name() const;
  Task<Result<std::string>> receive_ignore_file(std::string dir, std::string vertex_name);
  Task<Result<>> acquire_context_copy(std::string name);
  Task<Result<std::string>> wait_for_input(std::string input);
  Task<Result<>> read_ignore();
  Source upload_source(std::string url);
  Task<Result<std::optional<std::string>>> receive_dockerfile();
  Result<std::vector<BuildRequest>> read_request();
  Task<Result<>> open_target(BuildRequest build_request);
  std::map<std::string, std::string> annotations_for(const std::string& platform) const;
  Task<Result<>> export_output(const BuildOutput& output, size_t exporter_index, kit::SolveResponse& out);
  Task<Result<>> report_image_export(const BuildOutput& output, kit::SolveResponse& out);
  // Returns the manifest as the registry stores it.
  Task<Result<std::string>> push_as(const BuildOutput& output, const ImageRef& ref,
                                    const std::string& vertex);
  Task<Result<>> push_names(const BuildOutput& output, kit::SolveResponse& out);
  Task<Result<>> export_files(const BuildOutput& output, size_t exporter_index);
  Task<Result<>> export_archive(const BuildOutput& output, size_t exporter_index);
  Task<Result<>> export_layout(const BuildOutput& output, kit::SolveResponse& out);
  Error locate_error(const Error& error, int& line) const;
  Result<std::vector<LintWarning>> lint(const Build& build, bool fail_on_warning) const;
  DockerfileText dockerfile_source() const;
  LintContext lint_context(const Build& build) const;
  std::optional<std::string> build_arg(const std::string& name) const;
  Result<SubrequestResult> run_subrequest(const std::string& subrequest, const Build& build) const;
  Task<void> forward_agent_connection(Stream& local, std::string id);

  BuildKitDeps& deps_;
  BuildKitSessions& sessions_;
  ContextCache& contexts_;
  std::string ref_;
  FrontendOptions options_;
  std::map<std::string, std::shared_ptr<SolveOutcome>> inputs_;
  std::shared_ptr<BuildKitSession> session_;
  struct Target {  // the build for one platform
    ImagePlatform platform;
    std::unique_ptr<BuildKitStepReporter> steps;
    std::unique_ptr<Build> build;
    std::string image_id;
  };
  std::vector<Target> targets_;
  size_t current_target_ =
      0;  // Targets are built one after the other, because they share the context directory.
  bool multi_platform_ = false;
  std::vector<BuildOutput> outputs_;
  std::vector<RemoteCacheOptions> cache_exports_, cache_imports_;
  std::unique_ptr<RemoteCaches> caches_;
  std::string file_name_, dockerfile_;
  std::optional<std::string> ignore_text_;  // <Dockerfile>.dockerignore, or else .dockerignore
  SubrequestResult subrequest_result_;
  std::vector<std::string> warnings_;  // about options
  std::vector<std::string> ignore_;
  struct Received {
    ContextCache::Copy copy;
    std::optional<std::vector<kit::Stat>> entries;
    std::vector<std::string> ignore;
  };
  std::map<std::string, Received> received_;  // by the client's name for the directory
  AsyncMutex receive_mutex_, open_mutex_;     // close() takes `open_mutex_` to wait for open()
  bool cancelled_ = false;
};

}  // namespace panal
