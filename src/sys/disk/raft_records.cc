#include "sys/disk/raft_records.h"

#include <zlib.h>

#include <cstring>

#include "sys/disk/aes_seal.h"

namespace panal {

static uint32_t checksum(std::string_view data) {
  return static_cast<uint32_t>(
      ::crc32(0, reinterpret_cast<const Bytef*>(data.data()), static_cast<uInt>(data.size())));
}

std::string frame(std::string_view body) {
  std::string out(kRecordHead, '\0');
  const uint32_t size = static_cast<uint32_t>(body.size()), sum = checksum(body);
  std::memcpy(out.data(), &size, 4);
  std::memcpy(out.data() + 4, &sum, 4);
  return out.append(body);
}

uint32_t body_size(std::string_view head) {
  uint32_t size = 0;
  if (head.size() >= kRecordHead) std::memcpy(&size, head.data(), 4);
  return size;
}

std::optional<std::string> unframe(std::string_view data, size_t& at) {
  if (at + kRecordHead > data.size()) return std::nullopt;
  const uint32_t size = body_size(data.substr(at));
  uint32_t sum;
  std::memcpy(&sum, data.data() + at + 4, 4);
  if (size == 0 || at + kRecordHead + size > data.size()) return std::nullopt;
  std::string body(data.substr(at + kRecordHead, size));
  if (checksum(body) != sum) return std::nullopt;
  at += kRecordHead + size;
  return body;
}

std::string seal_record(const Seal* seal, uint64_t at, std::string_view body) {
  if (!seal) return frame(body);
  const std::string sealed = frame(seal->close(at, body));
  return at == 0 ? frame(seal->name()) + sealed : sealed;
}

Result<SealPtr> find_seal(Vault* vault, std::string_view data, size_t& at) {
  size_t behind = 0;
  const auto name = unframe(data, behind);
  if (!name || !key_named(*name)) return SealPtr();
  if (!vault) return fail(Code::kInternal, "the data is encrypted, but no keys are available");
  at = behind;
  return vault->find_seal(*name);
}

Result<> replace_durably(DurableFiles& files, const std::string& path, std::string_view data) {
  TRYV(replace_file(files, path, data));
  return files.sync_dir(path.substr(0, path.rfind('/')));
}

}  // namespace panal
