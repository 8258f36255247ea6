// Reads a layer blob, decompresses it if necessary, and compresses it with gzip for upload. The output is
// deterministic, so a registry that already has it needs no second upload.
#pragma once
#include <zlib.h>

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "sys/tls/sha256_digest.h"
#include "unpack/archive_reader.h"

namespace panal {

class GzipCompressor {
 public:
  // The uncompressed content is verified against `plain_digest`, so that a corrupted file is not uploaded
  // under a new digest.
  GzipCompressor(int fd, std::string plain_digest) : fd_(fd), plain_digest_(std::move(plain_digest)) {}
  GzipCompressor(const GzipCompressor&) = delete;
  ~GzipCompressor() { ::deflateEnd(&deflate_); }
  // Starts reading from the beginning. It may be called again to rewind.
  Result<> open();
  // Reads up to `capacity` compressed bytes. Returns 0 at the end.
  Result<size_t> read(char* buffer, size_t capacity);
  bool at_end() const { return output_finished_; }
  // Returns the number of bytes consumed from the file so far.
  int64_t input_bytes() const;
  int64_t compressed_bytes() const { return compressed_bytes_; }
  // Returns the digest of the compressed output. Call it once, at the end.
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
