#include "unpack/volume/tar_entry.h"

#include <archive.h>
#include <linux/posix_acl.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/text.h"
#include "unpack/paths.h"
#include "unpack/volume/posix_acl.h"

namespace panal {
namespace {

struct AclTag {
  uint16_t kernel;
  int archive;
};
constexpr std::array<AclTag, 6> kAclTags{{{ACL_USER_OBJ, ARCHIVE_ENTRY_ACL_USER_OBJ},
                                          {ACL_USER, ARCHIVE_ENTRY_ACL_USER},
                                          {ACL_GROUP_OBJ, ARCHIVE_ENTRY_ACL_GROUP_OBJ},
                                          {ACL_GROUP, ARCHIVE_ENTRY_ACL_GROUP},
                                          {ACL_MASK, ARCHIVE_ENTRY_ACL_MASK},
                                          {ACL_OTHER, ARCHIVE_ENTRY_ACL_OTHER}}};

// Returns the numeric ID of the user or group that an ACL entry names. The names of a container's users are
// unknown on the host, so only numbers and "root" have a meaning.
Result<uint32_t> acl_qualifier(int id, const char* name) {
  const std::string text = name ? name : "";
  if (const auto number = parse_int(text); number && *number >= 0 && *number < UINT32_MAX)
    return static_cast<uint32_t>(*number);
  if (id >= 0) return static_cast<uint32_t>(id);
  if (text == "root") return 0;
  return fail(Code::kInvalid,
              "its ACL names " + text + " without a numeric ID; create the archive without --acls");
}

// Returns the member's access or default ACL as the value of its extended attribute, or "" if it has none.
Result<std::string> read_acl(archive_entry* member, int wanted_type) {
  if (archive_entry_acl_reset(member, wanted_type) == 0) return "";
  std::vector<AclEntry> entries;
  int type = 0, permissions = 0, archive_tag = 0, id = 0;
  const char* name = nullptr;
  while (archive_entry_acl_next(member, wanted_type, &type, &permissions, &archive_tag, &id, &name) ==
         ARCHIVE_OK) {
    const auto tag = std::ranges::find(kAclTags, archive_tag, &AclTag::archive);
    if (tag == kAclTags.end()) continue;
    AclEntry entry{.tag = tag->kernel, .permissions = static_cast<uint16_t>(permissions)};
    if (entry.tag == ACL_USER || entry.tag == ACL_GROUP) {
      TRY(entry.id, acl_qualifier(id, name));
    }
    entries.push_back(entry);
  }
  return encode_acl(std::move(entries));
}

// Returns the member's extended attributes sorted by name, including its ACLs in the form of attributes.
Result<Xattrs> read_xattrs(archive_entry* member) {
  std::map<std::string, std::string> values;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  archive_entry_xattr_reset(member);
  // Both GNU tar and libarchive percent-encode names in SCHILY.xattr records, but libarchive does not decode
  // them.
  while (archive_entry_xattr_next(member, &name, &value, &size) == ARCHIVE_OK)
    values[url_decode(name)] = size == 0 ? "" : std::string(static_cast<const char*>(value), size);
  for (const auto& [xattr, type] : {std::pair(kAccessAclXattr, ARCHIVE_ENTRY_ACL_TYPE_ACCESS),
                                    std::pair(kDefaultAclXattr, ARCHIVE_ENTRY_ACL_TYPE_DEFAULT)}) {
    if (values.contains(std::string(xattr))) continue;  // GNU tar's --xattrs has stored it with numeric IDs.
    TRY(std::string acl, read_acl(member, type));
    if (!acl.empty()) values.emplace(xattr, std::move(acl));
  }
  return Xattrs(values.begin(), values.end());
}

}  // namespace

Result<std::string> path_of_tar_member(const char* name) {
  if (!name) return fail(Code::kInvalid, "the archive has an entry without a name");
  auto path = confined_path(name);
  if (!path) return fail(Code::kInvalid, "the archive entry " + std::string(name) + " is outside the volume");
  return std::move(*path);
}

Result<FileEntry> from_tar_entry(archive_entry* member) {
  FileEntry entry;
  TRY(entry.path, path_of_tar_member(archive_entry_pathname(member)));
  const auto invalid = [&](const std::string& reason) {
    return fail(Code::kInvalid, "cannot restore ./" + entry.path + ": " + reason);
  };
  const int64_t uid = archive_entry_uid(member), gid = archive_entry_gid(member);
  if (uid < 0 || uid >= UINT32_MAX || gid < 0 || gid >= UINT32_MAX)
    return invalid("its owner is out of range");
  entry.uid = static_cast<uint32_t>(uid);
  entry.gid = static_cast<uint32_t>(gid);
  entry.mode = archive_entry_mode(member) & (S_IFMT | ALLPERMS);
  if (entry.type() == 0 || S_ISSOCK(entry.mode)) return invalid("its file type is not supported");
  entry.mtime = {archive_entry_mtime(member), static_cast<uint32_t>(archive_entry_mtime_nsec(member))};
  entry.atime = entry.mtime;
  if (archive_entry_atime_is_set(member))
    entry.atime = {archive_entry_atime(member), static_cast<uint32_t>(archive_entry_atime_nsec(member))};
  if (entry.is_regular()) entry.size = archive_entry_size(member);
  if (S_ISCHR(entry.mode) || S_ISBLK(entry.mode)) entry.device = archive_entry_rdev(member);
  if (const char* target = archive_entry_symlink(member)) entry.link_target = target;
  auto xattrs = read_xattrs(member);
  if (!xattrs) return invalid(xattrs.error().message);
  entry.xattrs = std::move(*xattrs);
  return entry;
}

}  // namespace panal
