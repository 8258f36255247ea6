// Implements raft::Disk in one directory. It holds the file `vote`, which is replaced atomically, the log
// segments (raft_log.h) and the snapshot (raft_snapshots.h).
//
// With a vault, all files but `vote` are encrypted. load() re-encrypts those that are plain or use an older
// key, and RaftKeyRotation does so when the key changes later.
#pragma once
#include "io/durable_files.h"
#include "io/loop.h"
#include "io/vault.h"
#include "raft/disk.h"

namespace panal {

// Without a vault, the files are not encrypted, as in releases up to 0.4.0.
std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, const std::string& dir, Vault* vault = nullptr);
std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, std::shared_ptr<DurableFiles> files,
                                            const std::string& dir, Vault* vault = nullptr);

}  // namespace panal
