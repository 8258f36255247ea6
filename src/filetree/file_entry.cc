#include "filetree/file_entry.h"

#include <linux/limits.h>

#include <algorithm>

namespace panal {

static constexpr size_t kMaxEntryPathBytes = 64 << 10;
static constexpr uint32_t kMaxNanoseconds = 999'999'999;
static constexpr uint32_t kMaxOwnerId = UINT32_MAX - 1;  // chown() ignores the ID -1.
// Each name in the kernel's list takes at least one character and a NUL.
static constexpr size_t kMaxXattrCount = XATTR_LIST_MAX / 2;

bool has_same_metadata(const FileEntry& a, const FileEntry& b) {
  return a.mode == b.mode && a.uid == b.uid && a.gid == b.gid && a.mtime == b.mtime && a.size == b.size &&
         a.device == b.device && a.link_target == b.link_target && a.xattrs == b.xattrs;
}

bool path_precedes(std::string_view a, std::string_view b) {
  // The separator ranks below every other byte, so "a/z" precedes "a-b".
  const auto rank = [](char c) { return c == '/' ? 0 : static_cast<unsigned char>(c); };
  return std::ranges::lexicographical_compare(a, b, {}, rank, rank);
}

bool is_below(std::string_view path, std::string_view directory) {
  if (path.size() <= directory.size()) return false;
  return directory.empty() || (path.starts_with(directory) && path[directory.size()] == '/');
}

bool is_valid_entry_path(std::string_view path) {
  if (path.empty()) return true;
  if (path.size() > kMaxEntryPathBytes || path.contains('\0')) return false;
  for (;;) {
    const size_t slash = path.find('/');
    const std::string_view name = path.substr(0, slash);
    if (name.empty() || name == "." || name == ".." || name.size() > NAME_MAX) return false;
    if (slash == std::string_view::npos) return true;
    path.remove_prefix(slash + 1);
  }
}

static void write_file_time(FieldWriter& fields, FileTime time) {
  fields.number(static_cast<uint64_t>(time.seconds));
  fields.number(time.nanoseconds);
}

static FileTime read_file_time(FieldReader& fields) {
  return {static_cast<int64_t>(fields.number()), static_cast<uint32_t>(fields.number(kMaxNanoseconds))};
}

void write_entry(FieldWriter& fields, const FileEntry& entry) {
  fields.bytes(entry.path);
  fields.number(entry.mode);
  fields.number(entry.uid);
  fields.number(entry.gid);
  write_file_time(fields, entry.atime);
  write_file_time(fields, entry.mtime);
  fields.number(static_cast<uint64_t>(entry.size));
  fields.number(entry.device);
  fields.bytes(entry.link_target);
  fields.number(entry.xattrs.size());
  for (const auto& [name, value] : entry.xattrs) {
    fields.bytes(name);
    fields.bytes(value);
  }
  fields.number(entry.inode);
  write_file_time(fields, entry.ctime);
  fields.bytes(entry.content);
}

// Checks the paths and the file type. The root must be a directory, only a regular file has a size, and a
// symlink needs a target.
static bool is_valid_entry(const FileEntry& entry) {
  if (!is_valid_entry_path(entry.path) || !is_valid_entry_path(entry.content)) return false;
  if (entry.path.empty() && !entry.is_directory()) return false;
  if (entry.size != 0 && !entry.is_regular()) return false;
  if (S_ISLNK(entry.mode)) return !entry.link_target.empty() && !entry.link_target.contains('\0');
  return entry.is_directory() || entry.is_regular() || S_ISFIFO(entry.mode) || S_ISCHR(entry.mode) ||
         S_ISBLK(entry.mode);
}

FileEntry read_entry(FieldReader& fields) {
  // The argument of number() is the largest valid value, and that of bytes() is the largest valid length.
  FileEntry entry;
  entry.path = fields.bytes();
  entry.mode = static_cast<uint32_t>(fields.number(S_IFMT | ALLPERMS));
  entry.uid = static_cast<uint32_t>(fields.number(kMaxOwnerId));
  entry.gid = static_cast<uint32_t>(fields.number(kMaxOwnerId));
  entry.atime = read_file_time(fields);
  entry.mtime = read_file_time(fields);
  entry.size = static_cast<int64_t>(fields.number(INT64_MAX));
  entry.device = fields.number();
  entry.link_target = fields.bytes(PATH_MAX);
  for (uint64_t count = fields.number(kMaxXattrCount); count > 0 && !fields.has_failed(); --count) {
    const std::string_view name = fields.bytes(XATTR_NAME_MAX);
    if (name.empty() || name.contains('\0')) fields.reject();
    entry.xattrs.emplace_back(name, fields.bytes(XATTR_SIZE_MAX));
  }
  entry.inode = fields.number();
  entry.ctime = read_file_time(fields);
  entry.content = fields.bytes();
  if (!is_valid_entry(entry)) fields.reject();
  return entry;
}

}  // namespace panal
