// The receiving side of BuildKit's file transfer protocol. The sender lists its files, and the receiver
// requests those whose metadata differs from its own copy. The receiver never writes outside its root
// directory.
#pragma once
#include <functional>
#include <map>
#include <optional>

#include "filesync/encoded_file_list.h"
#include "filesync/validate.h"
#include "io/loop.h"
#include "io/rpc/transport.h"

namespace panal {

using ReceiveProgress = std::function<void(int64_t total)>;

// Receives up to 16 MiB of files into memory and returns them by path. A symlink to one of these files gets
// its content.
Task<Result<std::map<std::string, std::string>>> receive_small_files(RpcStream& stream,
                                                                     ReceiveProgress on_progress);

struct ReceivedDirectory {
  EncodedFileList entries;
  bool changed = false;                    // whether `entries` differ from the previous content
  std::vector<std::string> resized_files;  // the first 100 paths whose size differs from the previous one
};

// Synchronizes `root` with the sender's directory. `existing_entries` is the current content of `root`, as an
// earlier call returned it. Pass nullopt for a directory that others also write to: their files are kept
// unless they conflict.
Task<Result<ReceivedDirectory>> receive_directory(Loop& loop, RpcStream& stream, std::string root,
                                                  std::optional<EncodedFileList> existing_entries,
                                                  ReceiveProgress on_progress);

}  // namespace panal
