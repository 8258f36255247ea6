// Distinguishes an archived build context from a plain Dockerfile.
#pragma once
#include <algorithm>
#include <string_view>

namespace panal {

constexpr size_t kArchiveMagicBytes = 512;

// Returns true if `header`, the first kArchiveMagicBytes of a file, starts a plain or compressed tar archive.
inline bool is_archive(std::string_view header) {
  // The magic numbers are those of gzip, bzip2, xz and zstd. A tar header has "ustar" at offset 257.
  constexpr std::string_view kCompressed[] = {"\x1f\x8b", "BZh", "\3757zXZ", "\x28\xb5\x2f\xfd"};
  return (header.size() > 262 && header.substr(257, 5) == "ustar") ||
         std::ranges::any_of(kCompressed, [&](std::string_view magic) { return header.starts_with(magic); });
}

}  // namespace panal
