#include "base/text_encoding.h"

#include <algorithm>
#include <cstdint>

#include "base/text.h"

namespace panal {
namespace {

// An unpaired surrogate or a trailing odd byte becomes U+FFFD.
std::string from_utf16(std::string_view bytes, bool big_endian) {
  const auto unit = [&](size_t i) -> uint32_t {
    const auto first = static_cast<uint8_t>(bytes[i]);
    const auto second = static_cast<uint8_t>(bytes[i + 1]);
    return big_endian ? first << 8 | second : second << 8 | first;
  };
  std::string out;
  for (size_t i = 0; i + 1 < bytes.size(); i += 2) {
    uint32_t code = unit(i);
    // A high surrogate (from 0xd800) and a low one (from 0xdc00) each hold ten bits of a code point above
    // U+FFFF.
    if (code >= 0xd800 && code < 0xe000) {
      const uint32_t low = code < 0xdc00 && i + 3 < bytes.size() ? unit(i + 2) : 0;
      const bool is_pair = low >= 0xdc00 && low < 0xe000;
      code = is_pair ? 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00) : 0xfffd;
      if (is_pair) i += 2;
    }
    append_utf8(out, code);
  }
  if (bytes.size() % 2) append_utf8(out, 0xfffd);
  return out;
}

// In UTF-16, every ASCII character has a NUL byte.
bool looks_like_utf16(std::string_view bytes) {
  const std::string_view head = bytes.substr(0, 64);
  const auto nuls = static_cast<size_t>(std::ranges::count(head, '\0'));
  return head.size() >= 4 && nuls * 3 > head.size();
}

}  // namespace

Result<std::string> decode_text_file(std::string_view bytes) {
  // These are the byte order marks of UTF-8, little-endian UTF-16 and big-endian UTF-16.
  if (bytes.starts_with("\xef\xbb\xbf")) return std::string(bytes.substr(3));
  if (bytes.starts_with("\xff\xfe")) return from_utf16(bytes.substr(2), /*big_endian=*/false);
  if (bytes.starts_with("\xfe\xff")) return from_utf16(bytes.substr(2), /*big_endian=*/true);
  if (looks_like_utf16(bytes))
    return fail(Code::kInvalid, "the file is UTF-16 without a byte order mark: save it as UTF-8");
  return std::string(bytes);
}

std::string locate_invalid_utf8(std::string_view text) {
  size_t line_number = 0;
  for (const auto& line : split(text, '\n')) {
    ++line_number;
    const std::string repaired = to_utf8(line);
    if (repaired == line) continue;
    const auto offset = std::ranges::mismatch(line, repaired).in1 - line.begin();
    const std::string before = line.substr(0, static_cast<size_t>(offset));
    // Columns count characters, so UTF-8 continuation bytes (10xxxxxx) are left out.
    const auto column = std::ranges::count_if(before, [](char c) { return (c & 0xc0) != 0x80; }) + 1;
    return "line " + std::to_string(line_number) + ", column " + std::to_string(column) + ": byte 0x" +
           hex(line.substr(static_cast<size_t>(offset), 1));
  }
  return "";
}

}  // namespace panal
