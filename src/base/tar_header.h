// Formats the header blocks of a POSIX pax archive.
#pragma once
#include <fmt/core.h>
#include <tar.h>

#include <array>
#include <cstdint>
#include <numeric>
#include <string>
#include <string_view>

namespace panal {

inline constexpr int64_t kTarBlockBytes = 512;
inline constexpr char kPaxRecordsType = 'x';

// A pax record must override each field whose value may not fit.
struct TarHeader {
  char type = REGTYPE;
  std::string name, link_name;
  int64_t size_bytes = 0;
  uint32_t mode = 0, uid = 0, gid = 0;
  int64_t mtime_seconds = 0;
  std::string group_name;
  uint32_t device_major = 0, device_minor = 0;
};

namespace ustar {

struct Block {
  std::array<char, 100> name;
  std::array<char, 8> mode, uid, gid;
  std::array<char, 12> size, mtime;
  std::array<char, 8> checksum;
  char type;
  std::array<char, 100> link_name;
  std::array<char, 6> magic;
  std::array<char, 2> version;
  std::array<char, 32> user_name, group_name;
  std::array<char, 8> device_major, device_minor;
  std::array<char, 167> unused;
};
static_assert(sizeof(Block) == kTarBlockBytes);

template <size_t kSize>
void set_text(std::array<char, kSize>& field, std::string_view text) {
  text.copy(field.data(), kSize);
}

// Writes a zero-padded octal number, and leaves room for a final NUL. A number that does not fit becomes
// zero.
template <size_t kSize>
void set_octal(std::array<char, kSize>& field, uint64_t value) {
  constexpr size_t kDigits = kSize - 1;
  set_text(field, fmt::format("{:0{}o}", value >> (3 * kDigits) == 0 ? value : 0, kDigits));
}

}  // namespace ustar

inline std::string format_ustar_block(const TarHeader& header) {
  ustar::Block block{.type = header.type};
  ustar::set_text(block.name, header.name);
  ustar::set_octal(block.mode, header.mode & 07777);
  ustar::set_octal(block.uid, header.uid);
  ustar::set_octal(block.gid, header.gid);
  ustar::set_octal(block.size, header.size_bytes);
  ustar::set_octal(block.mtime, header.mtime_seconds);
  ustar::set_text(block.link_name, header.link_name);
  ustar::set_text(block.magic, TMAGIC);
  ustar::set_text(block.version, TVERSION);
  ustar::set_text(block.group_name, header.group_name);
  ustar::set_octal(block.device_major, header.device_major);
  ustar::set_octal(block.device_minor, header.device_minor);
  // The checksum is the sum of all bytes of the header, with spaces in its own field.
  block.checksum.fill(' ');
  const auto* bytes = reinterpret_cast<const unsigned char*>(&block);
  ustar::set_text(block.checksum,
                  fmt::format("{:06o}", std::accumulate(bytes, bytes + sizeof block, 0)) + '\0');
  return {reinterpret_cast<const char*>(&block), sizeof block};
}

// Returns the zeros that fill the last block after that many bytes.
inline std::string tar_padding(int64_t size) {
  std::string zeros((kTarBlockBytes - size % kTarBlockBytes) % kTarBlockBytes, '\0');
  return zeros;
}

// Returns the record "LENGTH KEY=VALUE\n". The length covers the whole record, including its own digits.
inline std::string pax_record(std::string_view key, std::string_view value) {
  const std::string rest = fmt::format(" {}={}\n", key, value);
  size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

// Returns the blocks that apply the records to the next header.
inline std::string format_pax_records(const std::string& records) {
  const TarHeader header{
      .type = kPaxRecordsType, .name = "./PaxHeaders/entry", .size_bytes = std::ssize(records)};
  return format_ustar_block(header) + records + tar_padding(std::ssize(records));
}

}  // namespace panal
