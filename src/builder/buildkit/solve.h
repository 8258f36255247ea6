// A solve is one build that a BuildKit client has requested, identified by a random reference (`ref`). It
// parses the request, runs a Build for each platform and exports the results. The calls that belong to it
// arrive on several connections, and BuildKitServer (server.h) handles them.
//
// A subrequest asks for information about the Dockerfile, such as lint results, instead of a build.
#pragma once
#include "builder/buildkit/client_inputs.h"
#include "builder/buildkit/outputs.h"
#include "builder/buildkit/remote_sources.h"
#include "builder/buildkit/step_reporter.h"
#include "io/async_mutex.h"

namespace panal {

// The builds that a request asks for, and the destinations of their results.
struct SolveSpec {
  std::vector<BuildRequest> builds;  // one for each platform, at least one
  std::vector<BuildOutput> outputs;
  std::vector<RemoteCacheOptions> cache_exports, cache_imports;
  std::vector<std::string> warnings;  // about options that have no effect

  bool is_multi_platform() const { return builds.size() > 1; }
};

class BuildKitSolve {
 public:
  BuildKitSolve(BuildKitDeps& deps, BuildKitSessions& sessions, ContextCache& contexts, std::string ref)
      : progress(deps.loop, ref),
        outcome(std::make_shared<SolveOutcome>()),
        sources(deps.loop, deps.builder, deps.layers),
        deps_(deps),
        sessions_(sessions),
        contexts_(contexts),
        ref_(std::move(ref)) {}

  // Loads and parses the Dockerfile, and then lints it or runs the client's subrequest. `inputs` are the
  // other builds that it may refer to.
  Task<Result<>> open(FrontendOptions options, SolveInputs inputs);
  // Downloads a remote source with the client's credentials, and returns its reference in `sources`.
  Task<Result<std::string>> fetch_source(buildkit::Definition definition);
  // Runs the build and exports the result as `request` specifies.
  Task<Result<buildkit::SolveResponse>> run();
  Task<void> close();
  void cancel();

  bool is_cancelled() const { return cancel_.is_cancelled(); }
  bool has_build() const { return !targets_.empty(); }
  // Empty unless the client sent a subrequest instead of a build.
  const SubrequestResult& subrequest_result() const { return subrequest_result_; }
  // Converts an error of open() or run() to the status for the client, with its location in the Dockerfile.
  RpcStatus to_rpc_status(const Error& error) const;

  // The server sets these as the client's calls arrive, and then notifies `changed`.
  std::optional<buildkit::SolveRequest> request;  // from Control.Solve
  std::optional<buildkit::Return> returned;       // from LLBBridge.Return
  buildkit::BuildRecord record;                   // for the build history
  Event changed;

  // These are set before open(): the user's policy and the parameters of POST /build, and the context in its
  // body.
  BuildRequest defaults;
  Source body;

  BuildKitProgress progress;
  std::shared_ptr<SolveOutcome> outcome;
  RemoteSources sources;

 private:
  // The build for one platform.
  struct Target {
    ImagePlatform platform;
    std::unique_ptr<ClientInputs> client;
    std::unique_ptr<BuildKitStepReporter> reporter;
    std::unique_ptr<Build> build;
  };

  std::string option(const std::string& name) const { return frontend_option(options_, name); }
  Task<Result<>> connect();
  std::unique_ptr<ClientInputs> make_client(const ImagePlatform& platform);
  Task<Result<>> open_target(BuildRequest build_request, std::optional<std::string> dockerfile);
  Task<Result<>> inspect_dockerfile();
  DockerfileText dockerfile_of(const Build& build) const;
  void finish_outcome();

  BuildKitDeps& deps_;
  BuildKitSessions& sessions_;
  ContextCache& contexts_;
  std::string ref_;
  CancelToken cancel_;
  FrontendOptions options_;
  SolveInputs inputs_;
  SolveSpec spec_;

  // connect() sets these.
  std::shared_ptr<BuildKitSession> session_;
  std::optional<ClientDirectories> directories_;
  std::optional<RemoteCaches> caches_;
  std::unique_ptr<ClientInputs> source_client_;  // provides the credentials for fetch_source()

  std::vector<Target> targets_;
  SubrequestResult subrequest_result_;
  AsyncMutex open_mutex_;  // close() takes it to wait for open()
};

}  // namespace panal
