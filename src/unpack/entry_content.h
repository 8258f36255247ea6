// An entry's data, from the archive into a file, and how much of it is too much.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

struct archive;
struct archive_entry;

namespace panal {

/// After `packed` bytes have become `plain` ones on the disk of `fd`. A file of zeros is no bomb: what is
/// packed once may expand as it likes, but not fill the disk. Nobody packs twice for good reason: that has a
/// limit of its own.
Result<> check_expansion(archive* reader, int fd, int64_t plain_bytes, int64_t compressed_bytes);
/// Leaves out the holes of sparse files. `bytes` counts what this archive has written, for the limits.
Result<> write_content(archive* reader, archive_entry* entry, int fd, const std::string& path,
                       int64_t& bytes);

}  // namespace panal
