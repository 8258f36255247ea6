// Operations on single segment files of the Raft log.
#pragma once
#include "sys/disk/raft_records.h"

namespace panal {

// Returns the path of the segment `number`. All valid entries of older segments have an index below it.
std::string raft_segment_path(const std::string& dir, uint64_t number);
std::unexpected<Error> corrupt_log_error(const std::string& path);
// Returns how many bytes of the preceding segment are valid, if the segment at `path` records that.
Result<std::optional<uint64_t>> valid_bytes_of_previous_segment(DurableFiles& files, Vault* vault,
                                                                const std::string& path);
// Copies the records of a file up to the first invalid one, and encrypts them with `new_seal`. `at` is the
// offset after the name of `old_seal`, if there is one.
Result<> copy_reencrypted(DurableFiles& files, const std::string& from, const std::string& to,
                          const Seal* old_seal, size_t at, const Seal& new_seal);

}  // namespace panal
