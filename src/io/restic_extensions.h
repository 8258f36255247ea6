// What `panal-unpack restic` adds to restic's commands and output.
#pragma once

namespace panal {

// As the only argument of a job for the index, these manage the file that reserves space at a directory or
// SFTP target.
inline constexpr const char* kCreateReserveCommand = "create-reserve";
inline constexpr const char* kRemoveReserveCommand = "remove-reserve";

// Starts a line in the output of a restore, which continues with "PATH NAME: CAUSE". A file has at most one.
inline constexpr const char* kLostAttributePrefix = "lost attribute: ";

}  // namespace panal
