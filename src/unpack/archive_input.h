// Supplies a libarchive reader with the content of a file or pipe. It decompresses gzip itself if GzipDecoder
// is available, and leaves every other compression to the reader.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "unpack/gzip_decoder.h"
#include "unpack/read_buffer.h"

struct archive;

namespace panal {

class ArchiveInput {
 public:
  // Receives all bytes of the descriptor in order. An error fails the read.
  using Observer = std::function<Result<>(std::string_view)>;

  // Create the object before entering the sandbox. It does not own `fd`.
  explicit ArchiveInput(int fd, Observer observer = {});
  ArchiveInput(const ArchiveInput&) = delete;
  ArchiveInput& operator=(const ArchiveInput&) = delete;

  // Replaces archive_read_open_fd() and returns the same codes. The other methods require an open reader.
  int open(archive* reader);
  // Passes the rest of the descriptor to the observer without decompressing it. A blob's digest must include
  // any bytes after the compressed stream.
  Result<> drain();

  // Returns the number of bytes read from the descriptor.
  int64_t bytes_read() const { return bytes_read_; }
  // Returns how many times the data is compressed.
  int compression_count() const;

 private:
  Result<std::string_view> read_descriptor(size_t min_bytes = 1);
  Result<std::string_view> read_stored();
  Result<std::string_view> read();

  int fd_;
  Observer observer_;
  bool can_decode_gzip_ = GzipDecoder::load_library();
  archive* reader_ = nullptr;
  std::unique_ptr<ReadBuffer> buffer_ = std::make_unique_for_overwrite<ReadBuffer>();
  std::string_view peeked_;  // the first bytes, until they are consumed
  std::optional<GzipDecoder> gzip_;
  int64_t bytes_read_ = 0;
};

}  // namespace panal
