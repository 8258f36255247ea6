// The other side of filesync/receive.h: a list of files, and of them what is asked for.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "io/loop.h"
#include "io/rpc/transport.h"
#include "kit.pb.h"

struct stat;

namespace panal {

inline constexpr size_t kFileSyncChunkBytes = 32 << 10;  // what the protocol lets a packet hold

/// Sorted folder by folder, folders before what is in them.
struct FileList {
  std::vector<kit::Stat> entries;        // as the receiver sees them
  std::vector<std::string> local_paths;  // where each lies here
};

/// A file as an entry of a list, without its name and owner. `file`: its path.
Result<kit::Stat> make_stat_entry(const std::string& file, const struct stat& info);

using SendProgress = std::function<void(int64_t total)>;
/// Until the receiver has what it wants.
Task<Result<>> send_files(Loop& loop, RpcStream& stream, const FileList& list, SendProgress on_progress);

}  // namespace panal
