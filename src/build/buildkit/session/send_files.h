// Files go to a BuildKit client: --output type=local and type=tar.
#pragma once
#include "build/buildkit/session/session.h"
#include "filesync/send.h"
#include "io/loop.h"
#include "io/rootfs_files.h"

namespace panal {

/// `number`: of the client's --output.
Task<Result<>> send_archive(BuildKitSession& session, size_t exporter_index,
                            std::function<Task<Result<>>(Sink)> write_archive, SendProgress on_progress);
/// `roots`: by the folder that each gets; "": it is the result itself.
Task<Result<>> send_directories(Loop& loop, BuildKitSession& session, size_t exporter_index,
                                std::map<std::string, std::string> roots, SendProgress on_progress);

}  // namespace panal
