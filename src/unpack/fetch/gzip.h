// A layer as it travels to a registry: unpacked if need be, and packed with gzip while it is read. The same
// file gives the same bytes each time, so that a registry that has them is sent nothing.
#pragma once
#include <zlib.h>

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "unpack/archive_reader.h"
#include "unpack/digest.h"

namespace panal {

class GzipReader {
 public:
  /// `plain_digest`: of what the file holds unpacked. A file that has been damaged must not go out under a
  /// new digest.
  GzipReader(int fd, std::string plain_digest) : fd_(fd), plain_digest_(std::move(plain_digest)) {}
  GzipReader(const GzipReader&) = delete;
  ~GzipReader() { ::deflateEnd(&deflate_); }
  /// To the beginning; also once more.
  Result<> open();
  /// Up to `room` packed bytes; none at the end.
  Result<size_t> read(char* buffer, size_t capacity);
  bool at_end() const { return output_finished_; }
  /// Of the file, so far.
  int64_t input_bytes() const;
  int64_t compressed_bytes() const { return compressed_bytes_; }
  /// Of everything that was read, once, at the end.
  std::string digest() { return output_digest_->finish(); }

 private:
  Result<> fill();

  int fd_;
  std::string plain_digest_;
  ArchiveHandle reader_{nullptr, archive_read_free};
  z_stream deflate_{};
  std::string plain_ = std::string(1 << 18, '\0');
  std::unique_ptr<Sha256Digest> input_digest_, output_digest_;
  int64_t compressed_bytes_ = 0;
  bool input_finished_ = false, output_finished_ = false;
};

}  // namespace panal
