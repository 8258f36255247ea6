// The sending side of BuildKit's file transfer protocol. It sends a file list and then the content of each
// file that the receiver requests.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "buildkit.pb.h"
#include "io/loop.h"
#include "io/rpc/transport.h"

struct stat;

namespace panal {

inline constexpr size_t kFileSyncChunkBytes = 32 << 10;  // the protocol's limit for a packet

// The entries are in depth-first order with sorted names, and each directory precedes its content.
struct FileList {
  std::vector<buildkit::Stat> entries;   // as the receiver sees them
  std::vector<std::string> local_paths;  // one for each entry
};

// Describes the file at the path `file`. The caller sets the entry's path and owner.
Result<buildkit::Stat> make_stat_entry(const std::string& file, const struct stat& info);

using SendProgress = std::function<void(int64_t total)>;
// Returns when the receiver confirms the end of the transfer.
Task<Result<>> send_files(Loop& loop, RpcStream& stream, const FileList& list, SendProgress on_progress);

}  // namespace panal
