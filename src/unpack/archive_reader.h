// Creates libarchive readers for the formats that Docker accepts, and converts libarchive's errors.
#pragma once
#include <archive.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

using ArchiveHandle = std::unique_ptr<archive, decltype(&archive_read_free)>;

// Accepts uncompressed data, gzip, bzip2, xz and zstd. The caller adds the archive format.
inline ArchiveHandle make_decompressing_reader() {
  ArchiveHandle reader(archive_read_new(), archive_read_free);
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_filter_bzip2(reader.get());
  archive_read_support_filter_xz(reader.get());
  archive_read_support_filter_zstd(reader.get());
  return reader;
}

// Accepts a compressed or uncompressed tar. An empty file is rejected unless the caller adds the empty
// format.
inline ArchiveHandle make_tar_reader() {
  ArchiveHandle reader = make_decompressing_reader();
  archive_read_support_format_tar(reader.get());
  return reader;
}

// Returns how many times the reader decompresses its input. libarchive counts the input as a filter too.
inline int count_compressions(archive* reader) { return archive_filter_count(reader) - 1; }

// libarchive does not always set a message.
inline const char* archive_error_text(archive* a) {
  const char* text = archive_error_string(a);
  return text ? text : "damaged or unknown format";
}

inline constexpr ErrorReason kTruncatedArchive{"truncated archive"};

// Returns the error of Go's archive/tar for a malformed or truncated archive. libarchive distinguishes them
// only in its message.
inline Error invalid_tar_error(archive* reader) {
  const std::string text = archive_error_text(reader);
  if (text.contains("Truncated") || text.contains("truncated"))
    return {Code::kInvalid, "unexpected EOF", &kTruncatedArchive};
  return {Code::kInvalid, "archive/tar: invalid tar header: " + text};
}

// Returns the names and values of the entry's extended attributes. It omits the SELinux label, which belongs
// to another host and may be invalid in this one's policy.
std::vector<std::pair<std::string, std::string>> entry_xattrs(archive_entry* entry);

// Reads the headers of one tar stream as Go's archive/tar does, where libarchive differs: names are bytes,
// and the stream may end without the padding after the last file.
class TarHeaders {
 public:
  // Replaces archive_read_next_header() and returns the same codes. The caller must not read beyond the last
  // byte of an entry's data, because libarchive then requires the padding.
  int next(archive* reader, archive_entry** entry);

 private:
  int64_t data_end_ = 0;  // the end offset of the previous entry's data
};

}  // namespace panal
