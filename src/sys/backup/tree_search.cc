#include "sys/backup/tree_search.h"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <filesystem>
#include <memory>

#include "base/text.h"

namespace panal {

bool visit_live_tree(std::string dir, const std::function<void(const FTSENT&)>& visit) {
  const std::array<char*, 2> roots = {dir.data(), nullptr};
  const std::unique_ptr<FTS, decltype(&fts_close)> walk(
      ::fts_open(roots.data(), FTS_PHYSICAL | FTS_NOCHDIR, nullptr), ::fts_close);
  if (!walk) return false;
  bool is_readable = true;
  while (const FTSENT* entry = ::fts_read(walk.get())) {
    if (entry->fts_info != FTS_NS && entry->fts_info != FTS_DNR && entry->fts_info != FTS_ERR)
      visit(*entry);
    else if (entry->fts_errno != ENOENT)
      is_readable = false;
  }
  return is_readable && errno == 0;
}

// Every file of an SELinux host has a label, which a restored one gets from its new directory.
static bool has_own_attributes(const char* path) {
  constexpr const char* kLabel = "security.selinux";
  const bool has_label = ::lgetxattr(path, kLabel, nullptr, 0) >= 0;
  return ::llistxattr(path, nullptr, 0) > (has_label ? std::ssize(std::string_view(kLabel)) + 1 : 0);
}

bool tree_has_unusual_link(const std::string& dir) {
  bool is_found = false;
  visit_live_tree(dir, [&is_found](const FTSENT& entry) {
    if (is_found || !S_ISLNK(entry.fts_statp->st_mode)) return;
    std::error_code ignored;
    const std::string target = std::filesystem::read_symlink(entry.fts_path, ignored);
    is_found = has_own_attributes(entry.fts_path) || to_utf8(target) != target;
  });
  return is_found;
}

// Such a file comes from a tar archive, so its mtime has whole seconds, unlike that of a file which a process
// has written. Docker Compose uses its own clock, and `panal compose` the epoch.
bool layer_has_injected_file(const std::string& layer, WallTime container_created) {
  constexpr int64_t kToleranceSeconds = 600;
  const int64_t created = container_created.time_since_epoch() / 1s;
  bool is_found = false;
  visit_live_tree(layer, [&](const FTSENT& entry) {
    const struct stat& info = *entry.fts_statp;
    if (entry.fts_info != FTS_F || info.st_mtim.tv_nsec != 0 || info.st_ctim.tv_nsec == 0) return;
    const int64_t modified = info.st_mtim.tv_sec;
    is_found |=
        modified == 0 || (modified > created - kToleranceSeconds && modified < created + kToleranceSeconds);
  });
  return is_found;
}

}  // namespace panal
