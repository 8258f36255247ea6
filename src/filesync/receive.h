// Files as BuildKit's clients and builders exchange them: the sender lists what it has, the receiver asks for
// what it lacks.
#pragma once
#include <functional>
#include <map>
#include <optional>

#include "filesync/validate.h"
#include "io/loop.h"
#include "io/rpc/transport.h"

namespace panal {

using ReceiveProgress = std::function<void(int64_t total)>;

/// Small files, by name.
Task<Result<std::map<std::string, std::string>>> receive_small_files(RpcStream& stream,
                                                                     ReceiveProgress on_progress);
/// Makes the folder `root` what the sender's is, and returns its list. `holds`: what is in `root` already;
/// nullopt: others write there too, what they have stays and is replaced where it is in the way.
Task<Result<std::vector<kit::Stat>>> receive_directory(Loop& loop, RpcStream& stream, std::string root,
                                                       std::optional<std::vector<kit::Stat>> existing_entries,
                                                       ReceiveProgress on_progress);

}  // namespace panal
