// Implements raft::Disk in one directory. It holds the files `vote` and `snapshot`, which are replaced
// atomically, and log segments named `log-<number>`. A segment is a sequence of records (raft_records.h),
// each with one RaftLogWrite protobuf.
//
// Each write is one record and is synced before the next one starts. An incomplete last record is therefore
// the harmless result of a crash, whereas a valid record after a corrupt one proves that the disk lost
// acknowledged data. An append at an earlier index truncates the log logically, so no file is modified in
// place. Appends are group-committed on the thread pool.
//
// A new segment starts after each snapshot and at 64 MiB, and drop_prefix() deletes whole segments. With a
// vault, all files but `vote` are encrypted, and load() re-encrypts those that are plain or use an older key.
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
