#include "unpack/volume/posix_acl.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace panal {

static_assert(std::endian::native == std::endian::little && sizeof(AclEntry) == 8);
static constexpr std::string_view kAclVersion{"\2\0\0\0", 4};

std::vector<AclEntry> decode_acl(std::string_view value) {
  if (!value.starts_with(kAclVersion)) return {};
  value.remove_prefix(kAclVersion.size());
  if (value.empty() || value.size() % sizeof(AclEntry) != 0) return {};
  std::vector<AclEntry> entries(value.size() / sizeof(AclEntry));
  std::memcpy(entries.data(), value.data(), value.size());
  return entries;
}

std::string encode_acl(std::vector<AclEntry> entries) {
  std::ranges::sort(entries, {}, [](const AclEntry& entry) { return std::pair(entry.tag, entry.id); });
  std::string value(kAclVersion);
  for (const AclEntry& entry : entries) value.append(reinterpret_cast<const char*>(&entry), sizeof entry);
  return value;
}

}  // namespace panal
