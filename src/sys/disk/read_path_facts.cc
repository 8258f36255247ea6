#include "sys/disk/read_path_facts.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <mntent.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <memory>

#include "base/fd.h"
#include "base/path.h"

namespace panal {

// Returns the type of each mount point's file system. It omits those that come and go without any data.
static Result<std::map<std::string, std::string>> list_data_mounts() {
  static constexpr std::array<std::string_view, 8> kTransientTypes = {
      "autofs", "fuse.gvfsd-fuse", "fuse.portal", "nsfs", "overlay", "proc", "squashfs", "sysfs"};
  const std::unique_ptr<FILE, decltype(&endmntent)> table(::setmntent("/proc/self/mounts", "re"),
                                                          ::endmntent);
  if (!table) return fail(Code::kInternal, "the list of mounts cannot be read");
  std::map<std::string, std::string> types = {{"/", ""}};
  std::array<char, 16 << 10> line{};
  for (mntent entry{}; ::getmntent_r(table.get(), &entry, line.data(), line.size());)
    if (std::ranges::count(kTransientTypes, entry.mnt_type) == 0) types[entry.mnt_dir] = entry.mnt_type;
  return types;
}

// Other file systems derive their ID from the device's number, which a reboot can change.
static std::string identify_mount(const std::string& dir, const std::string& type) {
  struct statvfs info{};
  if (dir == "/" || (type != "ext4" && type != "btrfs") || ::statvfs(dir.c_str(), &info) != 0) return dir;
  return fmt::format("{} {:x}", dir, info.f_fsid);
}

static bool has_no_entries(const std::string& dir) {
  std::error_code error;
  std::filesystem::directory_iterator entry(dir, error);
  if (entry != end(entry) && entry->path().filename() == "lost+found") entry.increment(error);
  return !error && entry == end(entry);
}

Result<PathFacts> read_path_facts(const std::string& path) {
  struct statx info{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_TYPE | STATX_INO | STATX_BTIME, &info) != 0)
    return fail(sys_error(errno == ENOTDIR ? ENOENT : errno, "stat", path));
  std::error_code error;
  PathFacts facts{.real_path = std::filesystem::canonical(path, error),
                  .is_directory = S_ISDIR(info.stx_mode),
                  .is_regular = S_ISREG(info.stx_mode),
                  .is_empty = S_ISDIR(info.stx_mode) && has_no_entries(path),
                  .inode = info.stx_ino};
  if (error) return fail(sys_error(error.value(), "resolve", path));
  if ((info.stx_mask & STATX_BTIME) != 0 && info.stx_btime.tv_sec > 0 && info.stx_btime.tv_sec < UINT32_MAX)
    facts.created = WallTime(std::chrono::seconds(info.stx_btime.tv_sec) + Duration(info.stx_btime.tv_nsec));

  // A directory sorts before everything below it.
  TRY(const auto types, list_data_mounts());
  for (const auto& [dir, type] : types) {
    if (is_within(facts.real_path, dir))
      facts.mounts = {identify_mount(dir, type)};
    else if (is_within(dir, facts.real_path))
      facts.mounts.push_back(identify_mount(dir, type));
  }
  return facts;
}

}  // namespace panal
