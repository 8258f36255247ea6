#include "unpack/entry_content.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>

#include "unpack/archive_reader.h"
#include "unpack/size_limits.h"

namespace panal {

static constexpr int64_t kTypicalMaxExpansion = 100;  // ordinary files expand less than this
static constexpr int64_t kFreeSpaceDivisor = 10;      // a tenth of the free space must remain

Result<> check_expansion(int compression_count, int fd, int64_t plain_bytes, int64_t compressed_bytes) {
  if (plain_bytes <= kUncheckedExpansionBytes || plain_bytes / kTypicalMaxExpansion <= compressed_bytes)
    return {};
  if (compression_count > 1 && plain_bytes / kMaxExpansion > compressed_bytes)
    return fail(Code::kInvalid, "the archive expands to more than " + std::to_string(kMaxExpansion) +
                                    " times its compressed size");
  struct statvfs disk;
  if (::fstatvfs(fd, &disk) != 0) return fail(sys_error(errno, "statvfs"));
  const auto free_bytes = static_cast<int64_t>(disk.f_bavail * disk.f_frsize);
  const bool has_size_limit = disk.f_blocks > 0;  // a tmpfs may be unlimited
  // The free space before the extraction was about `plain_bytes + free_bytes`. This fails once less than a
  // tenth of that is left.
  if (has_size_limit && plain_bytes / (kFreeSpaceDivisor - 1) > free_bytes)
    return fail(Code::kInvalid,
                "the archive expands to more than " + std::to_string(kTypicalMaxExpansion) +
                    " times its compressed size and would fill the disk: no space left on device");
  return {};
}

Result<> write_content(archive* reader, archive_entry* entry, int fd, const std::string& path,
                       int64_t& bytes) {
  int64_t end = 0;
  // A read past the last byte would make libarchive require the padding, which a stream may lack.
  while (end < archive_entry_size(entry)) {
    const void* data;
    size_t length;
    la_int64_t offset;
    const int code = archive_read_data_block(reader, &data, &length, &offset);
    if (code == ARCHIVE_EOF) break;
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN)
      return fail(Code::kInvalid, path + ": " + archive_error_text(reader));
    const char* next = static_cast<const char*>(data);
    while (length > 0) {
      const ssize_t n = ::pwrite(fd, next, length, offset);
      if (n < 0) return fail(sys_error(errno, "write", path));
      next += n;
      offset += n;
      length -= static_cast<size_t>(n);
      bytes += n;
    }
    end = offset;
    if (bytes > kMaxLayerBytes) return fail(Code::kInvalid, "the content exceeds the size limit");
    // Filter 0 counts the decompressed bytes, and filter -1 counts the bytes of the input.
    TRYV(check_expansion(count_compressions(reader), fd, archive_filter_bytes(reader, 0),
                         archive_filter_bytes(reader, -1)));
  }
  if (end == archive_entry_size(entry)) return {};
  // The file ends in a hole, which no data block covers.
  if (::ftruncate(fd, archive_entry_size(entry)) != 0) return fail(sys_error(errno, "truncate", path));
  return {};
}

}  // namespace panal
