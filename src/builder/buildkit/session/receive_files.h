// Requests a directory from a BuildKit client through its FileSync service. The transfer itself is in
// filesync/receive.h.
#pragma once
#include <map>

#include "builder/buildkit/session/session.h"
#include "filesync/receive.h"

namespace panal {

struct DirectoryRequest {
  std::string name;                               // "context", "dockerfile" or a named context
  std::optional<std::vector<std::string>> paths;  // symlinks are followed; nullopt selects all
  std::vector<std::string> exclude;               // lines of .dockerignore
};

// Receives small files into memory and returns them by path.
Task<Result<std::map<std::string, std::string>>> receive_small_files(BuildKitSession& session,
                                                                     DirectoryRequest request,
                                                                     ReceiveProgress on_progress);
// Synchronizes `root` with the client's directory. `known_entries` is the current
// content of `root`.
Task<Result<ReceivedDirectory>> receive_directory(Loop& loop, BuildKitSession& session,
                                                  DirectoryRequest request, std::string root,
                                                  EncodedFileList known_entries, ReceiveProgress on_progress);

}  // namespace panal
