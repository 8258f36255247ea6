// Segments of Raft's log as files by themselves.
#pragma once
#include "sys/disk/raft_records.h"

namespace panal {

std::unexpected<Error> corrupt_log_error(const std::string& path);
/// What the segment says of the one before it: how much of that counts.
Result<std::optional<uint64_t>> valid_bytes_of_previous_segment(DurableFiles& files, Vault* vault,
                                                                const std::string& path);
/// Copies a file of records up to the first that is not sound, and seals it anew. `at` is behind the name of
/// its own seal, if it has one.
Result<> copy_reencrypted(DurableFiles& files, const std::string& from, const std::string& to,
                          const Seal* old_seal, size_t at, const Seal& new_seal);

}  // namespace panal
