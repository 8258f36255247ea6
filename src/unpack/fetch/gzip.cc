#include "unpack/fetch/gzip.h"

#include <archive_entry.h>
#include <unistd.h>

#include <cerrno>

namespace panal {

static constexpr int kLevel = 4;  // zlib's usual 6 takes twice the time for 4 % less
static constexpr int kGzipHeader = 16;

Result<> GzipReader::open() {
  if (::lseek(fd_, 0, SEEK_SET) < 0) return fail(sys_error(errno, "lseek"));
  ::deflateEnd(&packer_);
  packer_ = {};
  if (::deflateInit2(&packer_, kLevel, Z_DEFLATED, MAX_WBITS + kGzipHeader, 8, Z_DEFAULT_STRATEGY) != Z_OK)
    return fail(Code::kInternal, "gzip: out of memory");
  unpacked_ = std::make_unique<Digest>();
  packed_ = std::make_unique<Digest>();
  packed_bytes_ = 0;
  packed_all_ = false;
  reader_ = unpacking_reader();
  archive_read_support_format_raw(reader_.get());
  archive_read_support_format_empty(reader_.get());
  archive_entry* entry = nullptr;
  if (archive_read_open_fd(reader_.get(), fd_, plain_.size()) != ARCHIVE_OK)
    return fail(Code::kInvalid, std::string("layer: ") + error_of(reader_.get()));
  const int code = archive_read_next_header(reader_.get(), &entry);
  if (code != ARCHIVE_OK && code != ARCHIVE_WARN && code != ARCHIVE_EOF)
    return fail(Code::kInvalid, std::string("layer: ") + error_of(reader_.get()));
  read_all_ = code == ARCHIVE_EOF;
  return {};
}

int64_t GzipReader::taken_bytes() const { return reader_ ? archive_filter_bytes(reader_.get(), -1) : 0; }

Result<> GzipReader::fill() {
  const la_ssize_t count = archive_read_data(reader_.get(), plain_.data(), plain_.size());
  if (count < 0) return fail(Code::kInvalid, std::string("layer: ") + error_of(reader_.get()));
  const auto size = static_cast<size_t>(count);
  unpacked_->add({plain_.data(), size});
  packer_.next_in = reinterpret_cast<Bytef*>(plain_.data());
  packer_.avail_in = static_cast<uInt>(size);
  if (size > 0) return {};
  read_all_ = true;
  if (const std::string found = unpacked_->text(); found != plain_digest_)
    return fail(Code::kInvalid, "layer " + plain_digest_ + " is damaged: its content has digest " + found);
  return {};
}

Result<size_t> GzipReader::read(char* into, size_t room) {
  packer_.next_out = reinterpret_cast<Bytef*>(into);
  packer_.avail_out = static_cast<uInt>(room);
  while (packer_.avail_out == room && !packed_all_) {
    if (packer_.avail_in == 0 && !read_all_) TRYV(fill());
    const int code = ::deflate(&packer_, read_all_ ? Z_FINISH : Z_NO_FLUSH);
    if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR)
      return fail(Code::kInternal, "gzip: deflate failed with code " + std::to_string(code));
    packed_all_ = code == Z_STREAM_END;
  }
  const size_t size = room - packer_.avail_out;
  packed_->add({into, size});
  packed_bytes_ += static_cast<int64_t>(size);
  return size;
}

}  // namespace panal
