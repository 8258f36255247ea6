#include "unpack/fetch/gzip.h"

#include <archive_entry.h>
#include <unistd.h>

#include <cerrno>

namespace panal {

static constexpr int kLevel = 4;  // the default of 6 takes twice as long and saves 4%
// Adding this to zlib's window bits selects the gzip format.
static constexpr int kGzipHeader = 16;

Result<> GzipCompressor::open() {
  if (::lseek(fd_, 0, SEEK_SET) < 0) return fail(sys_error(errno, "lseek"));
  ::deflateEnd(&deflate_);
  deflate_ = {};
  // The 8 is zlib's default memory level.
  if (::deflateInit2(&deflate_, kLevel, Z_DEFLATED, MAX_WBITS + kGzipHeader, 8, Z_DEFAULT_STRATEGY) != Z_OK)
    return fail(Code::kInternal, "gzip: out of memory");
  input_digest_ = std::make_unique<Sha256Digest>();
  output_digest_ = std::make_unique<Sha256Digest>();
  compressed_bytes_ = 0;
  output_finished_ = false;
  reader_ = make_decompressing_reader();
  // The raw format yields the decompressed blob as a single entry. An empty blob has no entry, so reading the
  // header returns ARCHIVE_EOF.
  archive_read_support_format_raw(reader_.get());
  archive_read_support_format_empty(reader_.get());
  archive_entry* entry = nullptr;
  if (archive_read_open_fd(reader_.get(), fd_, plain_.size()) != ARCHIVE_OK)
    return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(reader_.get()));
  const int code = archive_read_next_header(reader_.get(), &entry);
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN && code != ARCHIVE_EOF)
    return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(reader_.get()));
  input_finished_ = code == ARCHIVE_EOF;
  return {};
}

// Filter -1 of a libarchive reader is the file itself.
int64_t GzipCompressor::input_bytes() const { return reader_ ? archive_filter_bytes(reader_.get(), -1) : 0; }

// Gives zlib the next uncompressed bytes. At the end of the layer, it verifies their digest.
Result<> GzipCompressor::fill() {
  const la_ssize_t count = archive_read_data(reader_.get(), plain_.data(), plain_.size());
  if (count < 0) return fail(Code::kInvalid, std::string("layer: ") + archive_error_text(reader_.get()));
  const auto size = static_cast<size_t>(count);
  input_digest_->add({plain_.data(), size});
  deflate_.next_in = reinterpret_cast<Bytef*>(plain_.data());
  deflate_.avail_in = static_cast<uInt>(size);
  if (size > 0) return {};
  input_finished_ = true;
  if (const std::string found = input_digest_->finish(); found != plain_digest_)
    return fail(Code::kInvalid, "layer " + plain_digest_ + " is damaged: its content has digest " + found);
  return {};
}

Result<size_t> GzipCompressor::read(char* buffer, size_t capacity) {
  deflate_.next_out = reinterpret_cast<Bytef*>(buffer);
  deflate_.avail_out = static_cast<uInt>(capacity);
  // zlib may consume input without producing output. The loop continues then, because 0 would mean the end.
  while (deflate_.avail_out == capacity && !output_finished_) {
    if (deflate_.avail_in == 0 && !input_finished_) TRYV(fill());
    const int code = ::deflate(&deflate_, input_finished_ ? Z_FINISH : Z_NO_FLUSH);
    if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR)
      return fail(Code::kInternal, "gzip: deflate failed with code " + std::to_string(code));
    output_finished_ = code == Z_STREAM_END;
  }
  const size_t size = capacity - deflate_.avail_out;
  output_digest_->add({buffer, size});
  compressed_bytes_ += static_cast<int64_t>(size);
  return size;
}

}  // namespace panal
