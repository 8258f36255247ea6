#include "sys/volumes/volume_files.h"

#include <fcntl.h>

#include <cerrno>

#include "filetree/manifest.h"

namespace panal {

Result<> scan_directory(const std::string& path, const EntryVisitor& visit) {
  const Fd root(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!root) return fail(sys_error(errno, "open", path));
  return scan_tree(root.get(), visit);
}

Result<Fd> open_scanned_file(const FileEntry& entry, int dir, const std::string& name, int flags) {
  // Opening a device could have side effects, so the type is checked first.
  const Fd handle(::openat(dir, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat info{};
  if (!handle || ::fstat(handle.get(), &info) != 0) return fail(sys_error(errno, "open", entry.path));
  if (!S_ISREG(info.st_mode) || info.st_ino != entry.inode)
    return fail(sys_error(ENOENT, "open", entry.path));
  // O_NONBLOCK keeps a frozen process that holds a lease on the file from blocking this thread. The kernel
  // still asks the process to give it up.
  Fd file(::open(("/proc/self/fd/" + std::to_string(handle.get())).c_str(),
                 flags | O_NOATIME | O_NONBLOCK | O_CLOEXEC));
  if (!file && errno == EWOULDBLOCK)
    return fail(Code::kUnavailable, kFileIsLeased, "a process has a lease on " + entry.path);
  if (!file) return fail(sys_error(errno, "open", entry.path));
  return file;
}

Result<> for_each_entry(const Fd& manifest, const std::function<Result<>(const FileEntry&)>& visit) {
  TRY(ManifestReader reader, ManifestReader::open(manifest.get()));
  for (;;) {
    TRY(const auto entry, reader.next());
    if (!entry) return {};
    TRYV(visit(*entry));
  }
}

}  // namespace panal
