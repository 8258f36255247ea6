#include "unpack/copy/local_archive.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "unpack/size_limits.h"

namespace panal {

bool is_tar_archive(int fd) {
  const auto reader = make_tar_reader();
  archive_entry* entry = nullptr;
  const int code = archive_read_open_fd(reader.get(), fd, 1 << 16) == ARCHIVE_OK
                       ? archive_read_next_header(reader.get(), &entry)
                       : ARCHIVE_FATAL;
  ::lseek(fd, 0, SEEK_SET);
  // Docker removes only one level of compression. libarchive counts the input as a filter too.
  if (archive_filter_count(reader.get()) > 2) return false;
  return code == ARCHIVE_OK || code == ARCHIVE_WARN;
}

std::unexpected<Error> LocalArchiveReader::last_error() {
  return fail(wrap(name_, invalid_tar_error(reader_.get())));
}

Result<> LocalArchiveReader::open(int fd, const std::string& name) {
  reader_ = make_tar_reader();
  headers_ = {};
  name_ = name;
  entry_count_ = 0;
  declared_bytes_ = 0;
  struct stat info;
  if (::fstat(fd, &info) != 0 || ::lseek(fd, 0, SEEK_SET) != 0) return fail(sys_error(errno, "lseek", name));
  compressed_bytes_ = info.st_size;
  if (archive_read_open_fd(reader_.get(), fd, 1 << 18) != ARCHIVE_OK) return last_error();
  return {};
}

Result<archive_entry*> LocalArchiveReader::next() {
  archive_entry* entry = nullptr;
  const int code = headers_.next(reader_.get(), &entry);
  if (code == ARCHIVE_EOF) return nullptr;
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN) return last_error();
  // The layer stores sparse files in full, so the limits apply to the declared size.
  const int64_t size = archive_entry_size(entry);
  if (++entry_count_ > kMaxEntries) return fail(Code::kInvalid, name_ + ": too many entries");
  if (size < 0 || size > kMaxLayerBytes - declared_bytes_)
    return fail(Code::kInvalid, name_ + ": the content exceeds the size limit");
  declared_bytes_ += size;
  // This rejects decompression bombs. Small content may have any compression ratio.
  if (declared_bytes_ > kUncheckedExpansionBytes && declared_bytes_ / kMaxExpansion > compressed_bytes_)
    return fail(Code::kInvalid, name_ + ": the archive expands to more than " +
                                    std::to_string(kMaxExpansion) + " times its compressed size");
  return entry;
}

Result<> LocalArchiveReader::copy_content(TarWriter& writer, int64_t size) {
  while (size > 0) {
    const la_ssize_t n = archive_read_data(reader_.get(), chunk_.data(),
                                           static_cast<size_t>(std::min(size, std::ssize(chunk_) + 0L)));
    if (n < 0) return last_error();
    // The data of a sparse file ends before its declared size if the file ends in a hole.
    if (n == 0) return writer.write_zeros(size);
    size -= n;
    TRYV(writer.write_data({chunk_.data(), static_cast<size_t>(n)}));
  }
  return {};
}

}  // namespace panal
