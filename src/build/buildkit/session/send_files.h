// Files go to a BuildKit client: --output type=local and type=tar.
#pragma once
#include "build/buildkit/session/session.h"
#include "filesync/send.h"
#include "io/loop.h"
#include "io/rootfs_files.h"

namespace panal {

/// `number`: of the client's --output.
Task<Result<>> send_archive(KitSession& session, size_t number, std::function<Task<Result<>>(Sink)> pack,
                            BytesSent sent);
/// `roots`: by the folder that each gets; "": it is the result itself.
Task<Result<>> send_folders(Loop& loop, KitSession& session, size_t number,
                            std::map<std::string, std::string> roots, BytesSent sent);

}  // namespace panal
