#include "unpack/volume/pax_header.h"

#include <fmt/core.h>
#include <linux/posix_acl.h>
#include <sys/sysmacros.h>
#include <tar.h>

#include <array>
#include <numeric>

#include "unpack/volume/backup_format.h"
#include "unpack/volume/posix_acl.h"

namespace panal {
namespace {

constexpr int64_t kMaxUstarBytes = 077777777777;
constexpr uint32_t kNanosecondsPerSecond = 1'000'000'000;

// The fields of POSIX. A pax record overrides each one whose value may not fit.
struct UstarHeader {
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
static_assert(sizeof(UstarHeader) == kTarBlockBytes);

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

// Returns one 512-byte header block. The mode, owner, time and device come from `member`.
std::string ustar_block(char type, const std::string& name, const std::string& link_name, int64_t size,
                        const PaxMember& member) {
  UstarHeader header{.type = type};
  set_text(header.name, name);
  set_octal(header.mode, member.entry.mode & ALLPERMS);
  set_octal(header.uid, member.entry.uid);
  set_octal(header.gid, member.entry.gid);
  set_octal(header.size, size);
  set_octal(header.mtime, member.entry.mtime.seconds);
  set_text(header.link_name, link_name);
  set_text(header.magic, TMAGIC);
  set_text(header.version, TVERSION);
  set_text(header.group_name, member.group_name);
  set_octal(header.device_major, major(member.entry.device));
  set_octal(header.device_minor, minor(member.entry.device));
  // The checksum is the sum of all bytes of the header, with spaces in its own field.
  header.checksum.fill(' ');
  const auto* bytes = reinterpret_cast<const unsigned char*>(&header);
  set_text(header.checksum, fmt::format("{:06o}", std::accumulate(bytes, bytes + sizeof header, 0)) + '\0');
  return {reinterpret_cast<const char*>(&header), sizeof header};
}

// Returns the record "LENGTH KEY=VALUE\n". The length covers the whole record, including its own digits.
std::string pax_record(std::string_view key, std::string_view value) {
  const std::string rest = fmt::format(" {}={}\n", key, value);
  size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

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

std::string tar_padding(int64_t size) {
  std::string zeros((kTarBlockBytes - size % kTarBlockBytes) % kTarBlockBytes, '\0');
  return zeros;
}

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

  return ustar_block(kPaxRecordsType, "./PaxHeaders/entry", "", std::ssize(records), {}) + records +
         tar_padding(std::ssize(records)) + ustar_block(type, name, link_name, stored_bytes, member) + map;
}

}  // namespace panal
