#include "unpack/volume/copy_record.h"

#include <zlib.h>

#include <cstring>

namespace panal {

static constexpr std::string_view kCopyRecordMagic = "panal local copy 1";
static constexpr size_t kCopyChecksumBytes = 4;

static std::string checksum_copy_record(std::string_view text) {
  const auto sum =
      static_cast<uint32_t>(::crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size()));
  return {reinterpret_cast<const char*>(&sum), kCopyChecksumBytes};
}

std::optional<CopyRecord> CopyRecord::parse(std::string_view text) {
  if (text.size() < kCopyChecksumBytes) return std::nullopt;
  const std::string_view payload = text.substr(0, text.size() - kCopyChecksumBytes);
  FieldReader fields(payload);
  if (!text.ends_with(checksum_copy_record(payload)) || fields.bytes() != kCopyRecordMagic)
    return std::nullopt;
  CopyRecord record{.epoch = fields.bytes(), .key = fields.bytes(), .files = {}};
  while (!fields.is_complete() && !fields.has_failed()) {
    CopiedFile file{.path = fields.bytes(),
                    .inode = fields.number(),
                    .type = static_cast<uint32_t>(fields.number(S_IFMT))};
    if (fields.number(1) == 1)
      file.ctime = {static_cast<int64_t>(fields.number()), static_cast<uint32_t>(fields.number(UINT32_MAX))};
    file.first_link = fields.bytes();
    file.digests = fields.bytes(payload.size());
    if (file.path.empty() || file.digests.size() % sizeof(BlockDigest) != 0) fields.reject();
    record.files.push_back(file);
  }
  if (fields.has_failed() || std::ssize(record.key) != kCopyBlockBytes) return std::nullopt;
  return record;
}

CopyRecordWriter::CopyRecordWriter(std::string_view epoch, std::string_view key) {
  for (const std::string_view field : {kCopyRecordMagic, epoch, key}) fields_.bytes(field);
}

void CopyRecordWriter::add(const CopiedFile& file) {
  fields_.bytes(file.path);
  fields_.number(file.inode);
  fields_.number(file.type);
  fields_.number(file.ctime ? 1 : 0);
  if (file.ctime) {
    fields_.number(static_cast<uint64_t>(file.ctime->seconds));
    fields_.number(file.ctime->nanoseconds);
  }
  fields_.bytes(file.first_link);
  fields_.bytes(file.digests);
}

std::string CopyRecordWriter::finish() const {
  return fields_.payload() + checksum_copy_record(fields_.payload());
}

BlockDigest digest_block(std::string_view key, int64_t offset, std::string_view bytes) {
  constexpr size_t kPairBytes = 2 * sizeof(uint64_t);
  __uint128_t sum = 0;
  const auto add = [&sum](const char* data, const char* secret, size_t size) {
    for (size_t i = 0; i < size; i += kPairBytes) {
      uint64_t words[2], keys[2];
      std::memcpy(words, data + i, kPairBytes);
      std::memcpy(keys, secret + i, kPairBytes);
      sum += static_cast<__uint128_t>(words[0] + keys[0]) * (words[1] + keys[1]);
    }
  };
  const size_t whole = bytes.size() / kPairBytes * kPairBytes;
  add(bytes.data(), key.data(), whole);
  if (char last[kPairBytes] = {}; bytes.copy(last, kPairBytes, whole) > 0)
    add(last, key.data() + whole, kPairBytes);
  return {static_cast<uint64_t>(offset), static_cast<uint64_t>(sum), static_cast<uint64_t>(sum >> 64)};
}

}  // namespace panal
