// The binary encoding of manifests, replication streams and journals. A record is a type byte, a 32-bit
// length and fields. A field is a variable-length integer, or bytes that follow their length.
//
// The parsers do no I/O, and accept any input.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

inline constexpr size_t kMaxRecordBytes = 4 << 20;

struct Record {
  char type = 0;
  std::string_view payload;
};

class FieldWriter {
 public:
  void number(uint64_t value);
  void bytes(std::string_view value);
  const std::string& payload() const { return payload_; }

 private:
  std::string payload_;
};

// Reads the fields of one record in order. A field above the given maximum is malformed. After the first
// malformed field, it returns zeros and empty strings, so a caller checks only once.
class FieldReader {
 public:
  explicit FieldReader(std::string_view payload) : rest_(payload) {}
  uint64_t number(uint64_t max = UINT64_MAX);
  std::string_view bytes(size_t max_size = kMaxRecordBytes);
  // Marks the payload as malformed, for a caller that finds an invalid value.
  void reject();
  bool has_failed() const { return failed_; }
  // Returns whether the fields were valid and filled the whole payload.
  bool is_complete() const { return !failed_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

// Fails if the payload exceeds kMaxRecordBytes.
Result<> append_record(std::string& out, Record record);

// Splits bytes into records, wherever the chunks of the input end.
class RecordParser {
 public:
  // Invalidates the records that next() has returned.
  void feed(std::string_view bytes);
  // Returns nullopt if the next record is incomplete.
  Result<std::optional<Record>> next();
  // Returns the number of bytes that were fed, but not yet returned in records.
  size_t pending_bytes() const { return buffer_.size() - consumed_; }

 private:
  std::string buffer_;
  size_t consumed_ = 0;
};

}  // namespace panal
