#include "filetree/record_file.h"

#include <algorithm>
#include <cerrno>

#include "base/fd.h"

namespace panal {

static constexpr size_t kRecordFileBufferBytes = 64 << 10;

Result<> RecordFileWriter::write(Record record) {
  TRYV(append_record(buffer_, record));
  return buffer_.size() < kRecordFileBufferBytes ? Result<>{} : flush();
}

Result<> RecordFileWriter::flush() {
  TRYV(write_all(fd_, buffer_));
  buffer_.clear();
  return {};
}

Result<Record> RecordFileReader::next() {
  for (;;) {
    const auto record = parser_.next();
    if (!record) return fail(with_reason(kRecordFileDamaged, record.error()));
    if (*record) return **record;
    std::string bytes(read_size_bytes_, '\0');
    const ssize_t count = ::pread(fd_, bytes.data(), bytes.size(), read_offset_);
    if (count < 0) return fail(sys_error(errno, "read"));
    if (count == 0) return fail(Code::kInternal, kRecordFileDamaged, "a manifest or journal is truncated");
    parser_.feed({bytes.data(), static_cast<size_t>(count)});
    read_offset_ += count;
    read_size_bytes_ = std::min(2 * read_size_bytes_, kRecordFileBufferBytes);
  }
}

}  // namespace panal
