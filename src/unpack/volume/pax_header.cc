#include "unpack/volume/pax_header.h"

#include <fmt/core.h>
#include <linux/posix_acl.h>
#include <sys/sysmacros.h>
#include <tar.h>

#include "unpack/volume/backup_format.h"
#include "unpack/volume/posix_acl.h"

namespace panal {
namespace {

constexpr int64_t kMaxUstarBytes = 077777777777;
constexpr uint32_t kNanosecondsPerSecond = 1'000'000'000;

std::string pax_time(FileTime time) {
  // Before the epoch, the nanoseconds count forward from the second, whereas a decimal fraction counts
  // backward.
  if (time.seconds >= 0 || time.nanoseconds == 0)
    return fmt::format("{}.{:09}", time.seconds, time.nanoseconds);
  return fmt::format("-{}.{:09}", -(time.seconds + 1), kNanosecondsPerSecond - time.nanoseconds);
}

// Converts the value of an ACL's extended attribute to lines such as "user:1000:rw-".
std::string acl_text(std::string_view value) {
  std::string text;
  for (const AclEntry& entry : decode_acl(value)) {
    const char* tag = entry.tag & (ACL_USER_OBJ | ACL_USER)     ? "user"
                      : entry.tag & (ACL_GROUP_OBJ | ACL_GROUP) ? "group"
                      : entry.tag == ACL_MASK                   ? "mask"
                                                                : "other";
    text +=
        fmt::format("{}:{}:{}{}{}\n", tag, entry.tag & (ACL_USER | ACL_GROUP) ? std::to_string(entry.id) : "",
                    entry.permissions & ACL_READ ? 'r' : '-', entry.permissions & ACL_WRITE ? 'w' : '-',
                    entry.permissions & ACL_EXECUTE ? 'x' : '-');
  }
  return text;
}

std::string xattr_record(const std::string& name, const std::string& value) {
  if (name == kAccessAclXattr) return pax_record("SCHILY.acl.access", acl_text(value));
  if (name == kDefaultAclXattr) return pax_record("SCHILY.acl.default", acl_text(value));
  // An "=" would end the record's key, so it is percent-encoded, as in GNU tar.
  std::string key = "SCHILY.xattr.";
  for (const char c : name) key += c == '%' ? "%25" : c == '=' ? "%3D" : std::string(1, c);
  return pax_record(key, value);
}

// Returns the padded map that precedes the data of a sparse file. In version 1.0 of GNU's sparse format, the
// data starts with the number of runs and their positions. An empty run marks the end of a final hole.
std::string sparse_map(const PaxMember& member) {
  const bool ends_in_hole = member.data.empty() || member.data.back().end < member.entry.size;
  std::string map = fmt::format("{}\n", member.data.size() + (ends_in_hole ? 1 : 0));
  for (const FileRange run : member.data) map += fmt::format("{}\n{}\n", run.begin, run.length());
  if (ends_in_hole) map += fmt::format("{}\n0\n", member.entry.size);
  return map + tar_padding(std::ssize(map));
}

char type_flag(const PaxMember& member) {
  if (!member.link_to.empty()) return LNKTYPE;
  switch (member.entry.type()) {
    case S_IFDIR:
      return DIRTYPE;
    case S_IFLNK:
      return SYMTYPE;
    case S_IFIFO:
      return FIFOTYPE;
    case S_IFCHR:
      return CHRTYPE;
    case S_IFBLK:
      return BLKTYPE;
    default:
      return REGTYPE;
  }
}

}  // namespace

std::string format_pax_header(const PaxMember& member) {
  const FileEntry& entry = member.entry;
  const char type = type_flag(member);
  std::string name = tar_member_name(entry.path);
  const std::string link_name = type == LNKTYPE ? tar_member_name(member.link_to) : entry.link_target;
  int64_t stored_bytes = 0;
  for (const FileRange run : member.data) stored_bytes += run.length();

  // The output is a pax header with `records`, the member's own header, and for a file with holes the `map`
  // of its data.
  std::string records, map;
  if (!member.comment.empty()) records += pax_record("comment", member.comment);
  if (type == REGTYPE && stored_bytes < entry.size) {
    records += pax_record("GNU.sparse.major", "1") + pax_record("GNU.sparse.minor", "0");
    records +=
        pax_record("GNU.sparse.name", name) + pax_record("GNU.sparse.realsize", std::to_string(entry.size));
    name = "./GNUSparseFile.0/data";  // A reader that lacks the format must not use the real name.
    map = sparse_map(member);
    stored_bytes += std::ssize(map);
  } else {
    records += pax_record("path", name);
  }
  if (!link_name.empty()) records += pax_record("linkpath", link_name);
  if (stored_bytes > kMaxUstarBytes) records += pax_record("size", std::to_string(stored_bytes));
  records += pax_record("uid", std::to_string(entry.uid)) + pax_record("gid", std::to_string(entry.gid));
  records += pax_record("atime", pax_time(entry.atime)) + pax_record("mtime", pax_time(entry.mtime));
  if (type != LNKTYPE)
    for (const auto& [xattr, value] : entry.xattrs) records += xattr_record(xattr, value);

  return format_pax_records(records) +
         format_ustar_block({.type = type,
                             .name = name,
                             .link_name = link_name,
                             .size_bytes = stored_bytes,
                             .mode = entry.mode,
                             .uid = entry.uid,
                             .gid = entry.gid,
                             .mtime_seconds = entry.mtime.seconds,
                             .group_name = member.group_name,
                             .device_major = major(entry.device),
                             .device_minor = minor(entry.device)}) +
         map;
}

}  // namespace panal
