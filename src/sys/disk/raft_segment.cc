#include "sys/disk/raft_segment.h"

#include <fmt/format.h>

#include "raft/codec.h"

namespace panal {

std::string raft_segment_path(const std::string& dir, uint64_t number) {
  return fmt::format("{}/log-{:016x}", dir, number);
}

std::unexpected<Error> corrupt_log_error(const std::string& path) {
  return fail(Code::kInternal, "raft: " + path + " is damaged in the middle of the log");
}

Result<std::optional<uint64_t>> valid_bytes_of_previous_segment(DurableFiles& files, Vault* vault,
                                                                const std::string& path) {
  TRY(const auto reader, files.open_to_read(path));
  uint64_t offset = 0;
  const auto next = [&]() -> Result<std::string> {
    TRY(const std::string header, reader->read(offset, kRecordHeaderBytes));
    TRY(std::string record, reader->read(offset, kRecordHeaderBytes + record_body_size(header)));
    offset += record.size();
    return record;
  };
  // The size is in the first record that has entries. In an encrypted file, the seal's name precedes it.
  TRY(std::string record, next());
  size_t at = 0;
  TRY(const SealPtr seal, find_seal(vault, record, at));
  if (seal) {
    TRY(record, next());
  }
  // `record` now holds only that record, so decoding starts at its beginning. It is sealed for position 0.
  at = 0;
  auto body = decode_record(record, at);
  if (!body) return corrupt_log_error(path);
  if (seal) {
    TRY(*body, seal->decrypt(0, *body));
  }
  return raft::decode_previous_size(*body);
}

Result<> copy_reencrypted(DurableFiles& files, const std::string& from, const std::string& to,
                          const Seal* old_seal, size_t at, const Seal& new_seal) {
  TRY(const std::string data, files.read(from, kMaxRaftFileBytes));
  std::string copy;
  // Each record is sealed for its position, which is the offset that it would have in an unencrypted file.
  uint64_t position = 0;
  while (auto body = decode_record(data, at)) {
    if (old_seal) {
      TRY(*body, old_seal->decrypt(position, *body));
    }
    copy += seal_record(&new_seal, position, *body);
    position += kRecordHeaderBytes + body->size();
  }
  TRY(const auto file, files.create(to));
  return write_durably(*file, copy);
}

}  // namespace panal
