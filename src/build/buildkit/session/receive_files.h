// Files come from a BuildKit client: it lists what it has, we ask for what we lack.
#pragma once
#include <map>

#include "build/buildkit/session/session.h"
#include "filesync/receive.h"

namespace panal {

struct DirectoryRequest {
  std::string name;                               // "context", "dockerfile", or another that the build named
  std::optional<std::vector<std::string>> paths;  // with what they lead to; nullopt: all
  std::vector<std::string> exclude;               // lines of .dockerignore
};

/// Small files, by name.
Task<Result<std::map<std::string, std::string>>> receive_small_files(BuildKitSession& session,
                                                                     DirectoryRequest request,
                                                                     ReceiveProgress on_progress);
/// Makes the folder `root` what the client's is, and returns its list. `known`: what `root` holds already.
Task<Result<std::vector<kit::Stat>>> receive_directory(Loop& loop, BuildKitSession& session,
                                                       DirectoryRequest request, std::string root,
                                                       std::vector<kit::Stat> known_entries,
                                                       ReceiveProgress on_progress);

}  // namespace panal
