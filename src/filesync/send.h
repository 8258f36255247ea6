// The other side of kit/receive.h: a list of files, and of them what is asked for.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "io/loop.h"
#include "io/rpc/transport.h"
#include "kit.pb.h"

struct stat;

namespace panal {

inline constexpr size_t kKitPiece = 32 << 10;  // what the protocol lets a packet hold

/// Sorted folder by folder, folders before what is in them.
struct FileList {
  std::vector<kit::Stat> entries;  // as the receiver sees them
  std::vector<std::string> files;  // where each lies here
};

/// A file as an entry of a list, without its name and owner. `file`: its path.
Result<kit::Stat> entry_of(const std::string& file, const struct stat& info);

using BytesSent = std::function<void(int64_t total)>;
/// Until the receiver has what it wants.
Task<Result<>> send_files(Loop& loop, RpcStream& stream, const FileList& list, BytesSent sent);

}  // namespace panal
