// Buffered reading and writing of a file of records. Neither class owns its descriptor.
#pragma once
#include "filetree/record.h"

namespace panal {

// Distinguishes a manifest or journal with invalid content from one that could not be read at the moment.
inline constexpr ErrorReason kRecordFileDamaged{"the file is damaged"};

class RecordFileWriter {
 public:
  explicit RecordFileWriter(int fd) : fd_(fd) {}
  Result<> write(Record record);
  Result<> flush();

 private:
  int fd_;
  std::string buffer_;
};

// Reads records from `offset` onwards. It does not use the descriptor's position, so several readers can
// share one descriptor.
class RecordFileReader {
 public:
  explicit RecordFileReader(int fd, int64_t offset = 0) : fd_(fd), read_offset_(offset) {}
  // The record is valid until the next call. Every file ends with a record that marks its end, so reaching
  // the end of the file is an error.
  Result<Record> next();
  // Returns the offset of the record that next() will return.
  int64_t offset() const { return read_offset_ - static_cast<int64_t>(parser_.pending_bytes()); }

 private:
  int fd_;
  int64_t read_offset_;
  size_t read_size_bytes_ = 512;  // It grows, because many readers want only one record.
  RecordParser parser_;
};

}  // namespace panal
