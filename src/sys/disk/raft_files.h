// raft::Disk on files of one folder: `vote`, `snapshot` (each replaced atomically; raft_state.h) and segments
// `log-<number>` of records (raft_records.h), each a protobuf RaftLogWrite. One write is one record and is
// synced before the next begins: what a crash leaves of the last one is cut off and never fatal, and a sound
// record behind a damaged one says that the disk lost what was promised. An append below an earlier index
// cuts the log there, so truncation changes nothing in place. A new segment starts with each snapshot and
// beyond 64 MiB; drop_prefix() deletes whole segments. Appends are group-committed on the loop's pool.
// With a vault all but the vote is sealed, and load() seals what it finds plain or with an older key.
#pragma once
#include "io/durable_files.h"
#include "io/loop.h"
#include "io/vault.h"
#include "raft/disk.h"

namespace panal {

/// Without a vault files are as up to 0.4.0.
std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, const std::string& dir, Vault* vault = nullptr);
std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, std::shared_ptr<DurableFiles> files,
                                            const std::string& dir, Vault* vault = nullptr);

}  // namespace panal
