#include "sys/backup/tree_reader.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>

#include "base/fd.h"
#include "sys/backup/tree_search.h"

namespace panal {

// A container may have swapped the path for a link or a device since the walk has seen it.
static Fd open_visited_file(const FTSENT& entry) {
  const Fd path(::open(entry.fts_path, O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat info = {};
  if (!path || ::fstat(path.get(), &info) != 0 || !S_ISREG(info.st_mode) ||
      info.st_dev != entry.fts_statp->st_dev || info.st_ino != entry.fts_statp->st_ino)
    return {};
  return Fd(::open(fmt::format("/proc/self/fd/{}", path.get()).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
}

Result<> read_live_tree(const std::string& root, TreeVisitor& visitor) {
  std::string buffer(64 << 10, '\0');
  const bool is_whole = visit_live_tree(root, [&](const FTSENT& entry) {
    if (entry.fts_info != FTS_F && entry.fts_info != FTS_D) return;
    const struct stat& info = *entry.fts_statp;
    if (!visitor.visit({std::string(entry.fts_path).substr(root.size()), entry.fts_info == FTS_D,
                        info.st_size, WallTime(std::chrono::seconds(info.st_mtim.tv_sec))}))
      return;
    const Fd file = open_visited_file(entry);
    while (file) {
      const ssize_t count = ::read(file.get(), buffer.data(), buffer.size());
      if (count <= 0 || !visitor.read(std::string_view(buffer).substr(0, static_cast<size_t>(count)))) break;
    }
  });
  if (!is_whole) return fail(Code::kInternal, "a part of " + root + " cannot be read");
  return {};
}

}  // namespace panal
