#include "unpack/archive_reader.h"

#include <archive_entry.h>
#include <locale.h>

#include "base/check.h"
#include "unpack/size_limits.h"

namespace panal {

static constexpr int64_t kBlockBytes = 512;

// In a UTF-8 locale, libarchive normalizes the names in pax headers to NFC. In the C locale, their conversion
// fails with a warning, and libarchive keeps the original bytes.
static int read_header_as_bytes(archive* reader, archive_entry** entry) {
  static const locale_t c_locale = ::newlocale(LC_ALL_MASK, "C", nullptr);
  CHECK(c_locale != nullptr);
  const locale_t previous = ::uselocale(c_locale);
  const int code = archive_read_next_header(reader, entry);
  ::uselocale(previous);
  return code;
}

int TarHeaders::next(archive* reader, archive_entry** entry) {
  const int code = read_header_as_bytes(reader, entry);
  const int64_t position = archive_filter_bytes(reader, 0);
  if (code == ARCHIVE_OK || code == ARCHIVE_WARN) {
    const int64_t size = archive_entry_size(*entry);
    data_end_ = size >= 0 && size <= kMaxLayerBytes ? position + size : 0;
    return code;
  }
  // libarchive fails if the stream ends inside the padding after the last entry. That counts as a normal end.
  const int64_t padded_end = (data_end_ + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  const bool ended_in_padding = position >= data_end_ && position < padded_end;
  return code == ARCHIVE_FATAL && ended_in_padding ? ARCHIVE_EOF : code;
}

std::vector<std::pair<std::string, std::string>> entry_xattrs(archive_entry* entry) {
  std::vector<std::pair<std::string, std::string>> xattrs;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  archive_entry_xattr_reset(entry);
  while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK)
    if (std::string_view(name) != "security.selinux")
      xattrs.emplace_back(name, std::string_view(static_cast<const char*>(value), size));
  return xattrs;
}

}  // namespace panal
