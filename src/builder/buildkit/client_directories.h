// Transfers the local directories of one solve (see solve.h) from its client: the Dockerfile, the context and
// named contexts. It holds a copy of each directory from the ContextCache until release(), and reports every
// transfer as a vertex (see progress.h).
#pragma once
#include "builder/build_client.h"
#include "builder/buildkit/frontend_options.h"
#include "builder/buildkit/progress.h"
#include "builder/buildkit/session/session.h"
#include "builder/cache/context_cache.h"
#include "io/async_mutex.h"
#include "io/layer_store.h"

namespace panal {

struct DirectoryRequest {
  std::string name;                               // "context", "dockerfile" or a named context
  std::optional<std::vector<std::string>> paths;  // symlinks are followed; nullopt selects all
  std::vector<std::string> exclude;               // lines of .dockerignore
};

class ClientDirectories {
 public:
  struct Deps {
    Loop& loop;
    LayerStore& layers;
    BuildKitSessions& sessions;
    ContextCache& contexts;
    BuildKitProgress& progress;
    const FrontendOptions& options;
    const BuildPolicy* policy;
  };
  ClientDirectories(Deps deps, std::shared_ptr<BuildKitSession> session, std::string build_ref)
      : deps_(deps), session_(std::move(session)), build_ref_(std::move(build_ref)) {}

  // Returns the text of the Dockerfile, or nullopt if it is part of a remote context. It also receives
  // <Dockerfile>.dockerignore for load_ignore_patterns().
  Task<Result<std::optional<std::string>>> receive_dockerfile(std::string file_name);
  // Loads the patterns for the main context from <Dockerfile>.dockerignore, or else from .dockerignore.
  Task<Result<>> load_ignore_patterns();
  const std::vector<std::string>& ignore_patterns() const { return ignore_; }

  // Synchronizes these paths of the main context, or all of it if `paths` is nullopt.
  Task<Result<BuildContext>> sync_main(std::optional<std::vector<std::string>> paths);
  // Returns the copy of a --build-context directory. The first call synchronizes all of it.
  Task<Result<BuildContext>> sync_named(std::string name);
  // Returns all copies to the ContextCache, for the next build.
  Task<void> release();

 private:
  struct Directory {
    ContextCache::Copy copy;
    std::optional<EncodedFileList> entries;  // set after a complete transfer
    std::vector<std::string> ignore;
  };

  std::string option(const std::string& name) const { return frontend_option(deps_.options, name); }
  std::string context_name() const;
  Task<Result<std::shared_ptr<BuildKitSession>>> session_for(std::string dir);
  // Receives small files into memory, and returns their contents by path.
  Task<Result<std::map<std::string, std::string>>> receive_files(std::string vertex_name, std::string status,
                                                                 DirectoryRequest request);
  Task<Result<std::string>> receive_ignore_file(std::string dir, std::string vertex_name);
  Task<Result<>> acquire_copy(std::string name);
  // Brings the copy of the client's directory `name` up to date. The caller must hold `mutex_`.
  Task<Result<BuildContext>> sync(std::string name, std::optional<std::vector<std::string>> paths);

  Deps deps_;
  std::shared_ptr<BuildKitSession> session_;
  std::string build_ref_;
  std::optional<std::string> ignore_text_;
  std::vector<std::string> ignore_;
  std::map<std::string, Directory> directories_;  // by the client's name
  AsyncMutex mutex_;                              // one transfer at a time
};

}  // namespace panal
