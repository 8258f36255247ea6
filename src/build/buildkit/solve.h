// One build that a BuildKit client has asked for, by its reference: what it wants, the files it hands over,
// how it ended. Calls that belong to it come on several connections.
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

/// What another build may take as a base before it is there.
struct KitOutcome {
  bool ended = false;
  std::vector<ImagePush::PlatformImage> images;  // empty: it failed
  Error error;
  std::vector<std::unique_ptr<Images::Pin>> pins;
  Event changed;
};

struct KitParts {
  Loop& loop;
  Grpc& grpc;
  Builder& builder;
  Images& images;
  ImagePull& pull;
  ImagePush& push;
  Containers& containers;
  Layers& layers;
  Files& files;
  std::string dir, boot;
  std::function<std::vector<std::string>()> host_gateways;
  ListenLocal listen;
};

/// A context that the client sends as an archive.
inline bool is_upload(const std::string& address) { return address.starts_with("http://buildkit-session/"); }

class KitSolve final : public BuildClient {
 public:
  KitSolve(KitParts& parts, KitSessions& sessions, KitFolders& folders, std::string ref)
      : progress(parts.loop, ref),
        outcome(std::make_shared<KitOutcome>()),
        sources(parts.loop, parts.builder, parts.layers),
        p_(parts),
        sessions_(sessions),
        folders_(folders),
        ref_(std::move(ref)) {}

  /// Reads the Dockerfile; `inputs`: other builds that it may name.
  Task<Result<>> open(KitOptions options, std::map<std::string, std::shared_ptr<KitOutcome>> inputs);
  /// Downloads a remote source with the client's credentials, for `sources`.
  Task<Result<std::string>> fetch_source(kit::Definition definition);
  /// Builds, and hands the result over as `request` wants it.
  Task<Result<kit::SolveResponse>> run();
  Task<void> close();
  void halt();
  bool halted() const { return halted_; }
  /// How the client is told of an error: with the place in the Dockerfile.
  RpcEnd failure(const Error& error) const;

  std::optional<kit::SolveRequest> request;  // Control.Solve has come
  std::optional<kit::Return> returned;       // and the client has nothing more to ask
  kit::BuildRecord record;                   // for the history
  bool has_build() const { return !targets_.empty(); }
  /// When the client has asked something instead of a build; else empty.
  const KitAnswer& answer() const { return answer_; }
  KitProgress progress;
  std::shared_ptr<KitOutcome> outcome;
  RemoteSources sources;
  Event changed;
  /// POST /build sets these before open(): its parameters, and the context in its body.
  BuildRequest defaults;
  Source body;

  Task<Result<BuildContext>> context(std::optional<std::vector<std::string>> paths) override;
  Task<Result<std::optional<NamedContext>>> named(std::string name) override;
  Task<Result<std::optional<std::string>>> secret(std::string id) override;
  Task<Result<std::unique_ptr<LocalListener>>> agent(std::string id, std::string path) override;
  Task<std::vector<CacheImage>> caches() override;
  Task<Result<RegistryAuth>> credentials(std::string registry) override;

 private:
  std::string option(const std::string& name) const;
  Task<Result<std::shared_ptr<KitSession>>> session_for(std::string folder);
  Task<Result<std::map<std::string, std::string>>> texts(std::string vertex_name, std::string status,
                                                         FolderWish wish);
  /// `again`: also when it has come before.
  Task<Result<BuildContext>> folder(std::string name, std::optional<std::vector<std::string>> paths,
                                    bool again);
  std::string context_name() const;
  Task<Result<std::string>> ignore_file(std::string folder, std::string vertex_name);
  Task<Result<>> take_copy(std::string name);
  Task<Result<std::string>> result_of(std::string input);
  Task<Result<>> read_ignore();
  Source upload(std::string address);
  Task<Result<std::optional<std::string>>> given_dockerfile();
  Result<std::vector<BuildRequest>> read_request();
  Task<Result<>> open_target(BuildRequest wish);
  std::map<std::string, std::string> annotations_for(const std::string& platform) const;
  Task<Result<>> hand_out(const KitOutput& output, size_t number, kit::SolveResponse& out);
  Task<Result<>> name_image(const KitOutput& output, kit::SolveResponse& out);
  /// The manifest that the registry has now.
  Task<Result<std::string>> push_as(const KitOutput& output, const ImageRef& ref, const std::string& vertex);
  Task<Result<>> push_names(const KitOutput& output, kit::SolveResponse& out);
  Task<Result<>> send_files(const KitOutput& output, size_t number);
  Task<Result<>> send_archive_of(const KitOutput& output, size_t number);
  Task<Result<>> write_layout(const KitOutput& output, kit::SolveResponse& out);
  Error placed(const Error& error, int& line) const;
  Result<std::vector<LintWarning>> check(const Build& build, bool ends_build) const;
  KitSource source() const;
  LintFacts lint_facts(const Build& build) const;
  std::optional<std::string> given_argument(const std::string& name) const;
  Result<KitAnswer> answer_to(const std::string& question, const Build& build) const;
  Task<void> forward(Stream& local, std::string id);

  KitParts& p_;
  KitSessions& sessions_;
  KitFolders& folders_;
  std::string ref_;
  KitOptions options_;
  std::map<std::string, std::shared_ptr<KitOutcome>> inputs_;
  std::shared_ptr<KitSession> session_;
  struct Target {  // the build for one platform
    ImagePlatform platform;
    std::unique_ptr<KitSteps> steps;
    std::unique_ptr<Build> build;
    std::string image_id;
  };
  std::vector<Target> targets_;
  size_t at_ = 0;         // the one that is built now: they share the context's folder
  bool several_ = false;  // platforms
  std::vector<KitOutput> outputs_;
  std::vector<KitCacheWish> cache_exports_, cache_imports_;
  std::unique_ptr<KitCaches> caches_;
  std::string file_name_, dockerfile_;
  std::optional<std::string> ignore_text_;  // of the Dockerfile's own .dockerignore
  KitAnswer answer_;
  std::vector<std::string> warnings_;  // about options
  std::vector<std::string> ignore_;
  struct Received {
    KitFolders::Taken folder;
    std::optional<std::vector<kit::Stat>> entries;
    std::vector<std::string> ignore;
  };
  std::map<std::string, Received> received_;  // by the client's name
  AsyncMutex receiving_, working_;            // working_: close() waits for open()
  bool halted_ = false;
};

}  // namespace panal
