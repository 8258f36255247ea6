// Converts between the entries of a POSIX ACL and the value of its extended attribute.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace panal {

inline constexpr std::string_view kAccessAclXattr = "system.posix_acl_access";
inline constexpr std::string_view kDefaultAclXattr = "system.posix_acl_default";

// The layout is the kernel's, on a little-endian machine.
struct AclEntry {
  uint16_t tag = 0;  // Such as ACL_USER, from <linux/posix_acl.h>.
  uint16_t permissions = 0;
  uint32_t id = UINT32_MAX;  // Only ACL_USER and ACL_GROUP have one.
};

// Returns no entries if the value is malformed.
std::vector<AclEntry> decode_acl(std::string_view value);
// Returns the attribute's value, with the entries sorted as the kernel expects.
std::string encode_acl(std::vector<AclEntry> entries);

}  // namespace panal
