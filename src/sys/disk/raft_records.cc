#include "sys/disk/raft_records.h"

#include <zlib.h>

#include <cstring>

#include "base/check.h"
#include "sys/disk/aes_seal.h"

namespace panal {

static uint32_t checksum(std::string_view data) {
  return static_cast<uint32_t>(
      ::crc32(0, reinterpret_cast<const Bytef*>(data.data()), static_cast<uInt>(data.size())));
}

std::string encode_record(std::string_view body) {
  std::string out(kRecordHeaderBytes, '\0');
  const uint32_t size = static_cast<uint32_t>(body.size());
  const uint32_t sum = checksum(body);
  std::memcpy(out.data(), &size, 4);
  std::memcpy(out.data() + 4, &sum, 4);
  return out.append(body);
}

uint32_t record_body_size(std::string_view header) {
  uint32_t size = 0;
  if (header.size() >= kRecordHeaderBytes) std::memcpy(&size, header.data(), 4);
  return size;
}

std::optional<std::string> decode_record(std::string_view data, size_t& offset) {
  if (offset + kRecordHeaderBytes > data.size()) return std::nullopt;
  const uint32_t size = record_body_size(data.substr(offset));
  uint32_t sum;
  // The header is the body's size followed by its checksum, with 4 bytes each.
  std::memcpy(&sum, data.data() + offset + 4, 4);
  if (size == 0 || offset + kRecordHeaderBytes + size > data.size()) return std::nullopt;
  std::string body(data.substr(offset + kRecordHeaderBytes, size));
  if (checksum(body) != sum) return std::nullopt;
  offset += kRecordHeaderBytes + size;
  return body;
}

std::string seal_record(const Seal* seal, uint64_t position, std::string_view body) {
  if (!seal) return encode_record(body);
  const std::string sealed = encode_record(seal->encrypt(position, body));
  return position == 0 ? encode_record(seal->name()) + sealed : sealed;
}

Result<SealPtr> find_seal(Vault* vault, std::string_view data, size_t& offset) {
  size_t end = 0;
  const auto name = decode_record(data, end);
  if (!name || !key_id_of_seal(*name)) return SealPtr();
  if (!vault) return fail(Code::kInternal, "the data is encrypted, but no keys are available");
  offset = end;
  return vault->find_seal(*name);
}

SealPtr create_seal(Vault* vault) {
  if (!vault) return nullptr;
  auto seal = vault->create_seal();
  CHECK(seal);
  return std::move(*seal);
}

bool uses_newest_key(const Vault* vault, const SealPtr& seal) {
  return !vault || (seal && vault->is_newest(*seal));
}

Result<> replace_durably(DurableFiles& files, const std::string& path, std::string_view data) {
  TRYV(replace_file(files, path, data));
  return files.sync_dir(path.substr(0, path.rfind('/')));
}

}  // namespace panal
