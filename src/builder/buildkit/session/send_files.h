// Sends a build's result to a BuildKit client through its FileSend service, as an archive or as a directory
// tree.
#pragma once
#include "builder/buildkit/session/session.h"
#include "filesync/send.h"
#include "io/loop.h"
#include "io/rootfs_files.h"

namespace panal {

// `exporter_index` is the position of the --output in the request.
Task<Result<>> send_archive(BuildKitSession& session, size_t exporter_index,
                            std::function<Task<Result<>>(Sink)> write_archive, SendProgress on_progress);
// Each key of `roots` is the subdirectory for its root. The key "" makes that root the whole output.
Task<Result<>> send_directories(Loop& loop, BuildKitSession& session, size_t exporter_index,
                                std::map<std::string, std::string> roots, SendProgress on_progress);

}  // namespace panal
