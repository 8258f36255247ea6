// Reads the headers of a tar stream as Go's archive/tar does, where libarchive differs: names are bytes, and
// the stream may end without the padding after the last file.
#pragma once
#include <cstdint>

struct archive;
struct archive_entry;

namespace panal {

// Use one object for each stream.
class TarHeaders {
 public:
  // Replaces archive_read_next_header() and returns the same codes. The caller must not read beyond the last
  // byte of an entry's data, because libarchive then requires the padding.
  int next(archive* reader, archive_entry** entry);

 private:
  int64_t data_end_ = 0;  // the end offset of the previous entry's data
};

}  // namespace panal
