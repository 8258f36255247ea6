// Writes the data of an archive entry to a file, and protects the disk against decompression bombs.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

struct archive;
struct archive_entry;

namespace panal {

// Checks an archive whose `compressed_bytes` have expanded to `plain_bytes` on the file system of `fd`. A
// singly compressed archive may have any ratio, because files of zeros are legitimate, but it must not fill
// the disk. Nested compression has no legitimate use, so its ratio is limited. An archive that is small, or
// expands at most 100 times, passes regardless of the free space.
Result<> check_expansion(int compression_count, int fd, int64_t plain_bytes, int64_t compressed_bytes);
// Writes the data of the reader's current entry to `fd`, and preserves the holes of a sparse file. `bytes`
// accumulates the size written for the whole archive. `path` is only for error messages.
Result<> write_content(archive* reader, archive_entry* entry, int fd, const std::string& path,
                       int64_t& bytes);

}  // namespace panal
