#include "unpack/volume/owner_map.h"

#include <linux/capability.h>
#include <linux/posix_acl.h>

#include <cstring>

#include "unpack/volume/posix_acl.h"

namespace panal {
namespace {

using IdRanges = std::vector<IdRange>;
using IdTranslation = uint32_t (*)(const IdRanges&, uint32_t);

std::optional<uint32_t> to_container_id(const IdRanges& ranges, uint32_t host_id) {
  for (const auto& range : ranges)
    if (host_id >= range.host_id && host_id - range.host_id < range.count)
      return range.container_id + (host_id - range.host_id);
  return std::nullopt;
}

// Maps an ID in the host's range to the container's range, and one in the container's range to the host's.
// Any other ID stays. swap_to_host() differs only in which mapping wins if the ranges overlap.
uint32_t swap_to_container(const IdRanges& ranges, uint32_t id) {
  return to_container_id(ranges, id).value_or(to_host_id(ranges, id).value_or(id));
}

uint32_t swap_to_host(const IdRanges& ranges, uint32_t id) {
  return to_host_id(ranges, id).value_or(to_container_id(ranges, id).value_or(id));
}

void translate_acl(const IdMap& ids, IdTranslation translate, std::string& value) {
  std::vector<AclEntry> entries = decode_acl(value);
  if (entries.empty()) return;
  for (AclEntry& entry : entries) {
    if (entry.tag == ACL_USER) entry.id = translate(ids.uids, entry.id);
    if (entry.tag == ACL_GROUP) entry.id = translate(ids.gids, entry.id);
  }
  value = encode_acl(std::move(entries));
}

// Translates the root ID in a security.capability value. File capabilities apply in the user namespace of one
// root user. Revision 3 names that user, and revision 2 implies the ID 0, which a container sees as its own
// root. `zero_becomes` is the translation of that ID.
void translate_capabilities(const IdMap& ids, IdTranslation translate, uint32_t zero_becomes,
                            std::string& value) {
  if (value.size() != XATTR_CAPS_SZ_2 && value.size() != XATTR_CAPS_SZ_3) return;
  vfs_ns_cap_data data{};
  std::memcpy(&data, value.data(), value.size());
  data.rootid = data.rootid == 0 ? zero_becomes : translate(ids.uids, data.rootid);
  data.magic_etc &= ~VFS_CAP_REVISION_MASK;
  data.magic_etc |= data.rootid == 0 ? VFS_CAP_REVISION_2 : VFS_CAP_REVISION_3;
  value.assign(reinterpret_cast<const char*>(&data), data.rootid == 0 ? XATTR_CAPS_SZ_2 : XATTR_CAPS_SZ_3);
}

void translate_entry(const IdMap& ids, IdTranslation translate, uint32_t capability_root, FileEntry& entry) {
  entry.uid = translate(ids.uids, entry.uid);
  entry.gid = translate(ids.gids, entry.gid);
  for (auto& [name, value] : entry.xattrs) {
    if (name == kAccessAclXattr || name == kDefaultAclXattr) translate_acl(ids, translate, value);
    if (name == "security.capability") translate_capabilities(ids, translate, capability_root, value);
  }
}

}  // namespace

void OwnerMap::to_container(FileEntry& entry) const {
  translate_entry(ids_, swap_to_container, /*capability_root=*/0, entry);
}

void OwnerMap::to_host(FileEntry& entry) const {
  translate_entry(ids_, swap_to_host, ids_.root_uid(), entry);
}

}  // namespace panal
