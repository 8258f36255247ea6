#include "unpack/archive_input.h"

#include <archive.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "unpack/archive_reader.h"

namespace panal {

ArchiveInput::ArchiveInput(int fd, Observer observer) : fd_(fd), observer_(std::move(observer)) {}

int ArchiveInput::open(archive* reader) {
  reader_ = reader;
  const auto on_read = [](archive* caller, void* input, const void** buffer) -> la_ssize_t {
    const auto data = static_cast<ArchiveInput*>(input)->read();
    if (!data) {
      archive_set_error(caller, EIO, "%s", data.error().message.c_str());
      return -1;
    }
    *buffer = data->data();
    return static_cast<la_ssize_t>(data->size());
  };
  return archive_read_open(reader, this, nullptr, on_read, nullptr);
}

int ArchiveInput::compression_count() const { return count_compressions(reader_) + (gzip_ ? 1 : 0); }

// Reads the next chunk from the descriptor and shows it to the observer. The chunk has fewer than `min_bytes`
// only at the end of the input.
Result<std::string_view> ArchiveInput::read_descriptor(size_t min_bytes) {
  size_t size = 0;
  while (size < min_bytes) {
    const ssize_t count = ::read(fd_, buffer_->data() + size, buffer_->size() - size);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return fail(sys_error(errno, "read"));
    if (count == 0) break;
    size += static_cast<size_t>(count);
  }
  const std::string_view data(buffer_->data(), size);
  bytes_read_ += static_cast<int64_t>(size);
  if (observer_) TRYV(observer_(data));
  return data;
}

// Returns the next bytes as they are stored, which may be compressed.
Result<std::string_view> ArchiveInput::read_stored() {
  if (!peeked_.empty()) return std::exchange(peeked_, {});
  return read_descriptor();
}

// Returns the next bytes for the libarchive reader, or nothing at the end of the input.
Result<std::string_view> ArchiveInput::read() {
  // The first call reads enough to detect gzip. read_stored() then returns those bytes again.
  if (bytes_read_ == 0) {
    TRY(peeked_, read_descriptor(GzipDecoder::kMagic.size()));
    if (can_decode_gzip_ && peeked_.starts_with(GzipDecoder::kMagic))
      gzip_.emplace([this] { return read_stored(); });
  }
  return gzip_ ? gzip_->read() : read_stored();
}

Result<> ArchiveInput::drain() {
  for (;;) {
    TRY(const std::string_view data, read_descriptor());
    if (data.empty()) return {};
  }
}

}  // namespace panal
