// Writes a tar stream to a file descriptor. As in Docker, the format is POSIX pax with times in whole
// seconds.
#pragma once
#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "unpack/read_buffer.h"

namespace panal {

using EntryHandle = std::unique_ptr<archive_entry, decltype(&archive_entry_free)>;
inline EntryHandle new_entry() { return {archive_entry_new(), archive_entry_free}; }
// Sets the name, type, mode, owner, time and device. Only a regular file has a nonzero size.
void set_entry(archive_entry* entry, const std::string& path, const struct stat& info);

class TarWriter {
 public:
  Result<> open(int fd);
  Result<> write_header(archive_entry* entry);
  // Writes `entry` as a hard link to the earlier path `first`.
  Result<> write_hard_link(archive_entry* entry, const std::string& first);
  Result<> write_data(std::string_view data);
  Result<> write_zeros(int64_t size);
  // Writes exactly `size` bytes, because the header is already written. A file that grew is truncated, and
  // one that shrank is padded with zeros.
  Result<> write_file_content(int fd, int64_t size, const std::string& path);
  // Writes the end-of-archive marker and flushes the output. The file descriptor stays open.
  Result<> close();

 private:
  std::unexpected<Error> last_error();

  std::unique_ptr<archive, decltype(&archive_write_free)> writer_{archive_write_new(), archive_write_free};
  std::unique_ptr<ReadBuffer> chunk_ = std::make_unique_for_overwrite<ReadBuffer>();
  int64_t entry_count_ = 0;
};

}  // namespace panal
