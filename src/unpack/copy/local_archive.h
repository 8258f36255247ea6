// Reads a local archive that ADD extracts: a tar that is uncompressed or compressed with gzip, bzip2, xz or
// zstd. It enforces the size limits of panal-unpack.
#pragma once
#include <archive_entry.h>

#include "base/result.h"
#include "unpack/archive_reader.h"
#include "unpack/tar_writer.h"

namespace panal {

// Detects an archive by content, as Docker does: the file must have a valid first tar entry. The file offset
// is 0 before and after the call.
bool is_tar_archive(int fd);

// Iterates over the entries. A copy reads each archive twice, once for the plan and once for the content.
class LocalArchiveReader {
 public:
  Result<> open(int fd, const std::string& name);
  // Returns the next entry, which is valid until the next call, or null at the end.
  Result<archive_entry*> next();
  // Copies the data of the current entry, with holes written as zeros.
  Result<> copy_content(TarWriter& writer, int64_t size);

 private:
  std::unexpected<Error> last_error();

  ArchiveHandle reader_{nullptr, archive_read_free};
  TarHeaders headers_;
  std::string name_, chunk_ = std::string(1 << 18, '\0');
  int64_t compressed_bytes_ = 0, entry_count_ = 0, declared_bytes_ = 0;
};

}  // namespace panal
