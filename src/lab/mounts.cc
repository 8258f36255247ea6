#include "lab/mounts.h"

#include <sys/mount.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/fd.h"

namespace panal {
namespace {

namespace fs = std::filesystem;

Result<> mount_tmpfs(const std::string& name, const std::string& target) {
  TRYV(make_dirs(target, 0755));
  if (::mount(name.c_str(), target.c_str(), "tmpfs", 0, "mode=755,size=16m") == 0) return {};
  return fail(sys_error(errno, "mount", target));
}

// Bind-mounts recursively. A missing path is not an error.
Result<> bind_mount(const std::string& source, const std::string& target) {
  if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0) return {};
  if (errno == ENOENT) return {};  // Entries of /run can vanish at any time.
  return fail(sys_error(errno, "mount", source));
}

Result<> move_mount(const std::string& from, const std::string& to) {
  if (::mount(from.c_str(), to.c_str(), nullptr, MS_MOVE, nullptr) == 0) return {};
  return fail(sys_error(errno, "mount", to));
}

// Makes the entry appear at `target`. It copies a symlink and bind-mounts anything else.
Result<> mirror_entry(const fs::directory_entry& entry, const std::string& target) {
  if (entry.is_symlink()) {
    std::error_code error;
    fs::copy_symlink(entry.path(), target, error);
    return {};
  }
  if (entry.is_directory()) {
    TRYV(make_dirs(target, 0755));
  } else {
    TRYV(write_file(target, ""));
  }
  return bind_mount(entry.path(), target);
}

}  // namespace

Result<> mount_private_cgroup_view(const std::string& dir) {
  struct statfs fs_info{};
  // The number is CGROUP2_SUPER_MAGIC, the file system type of cgroup v2.
  const bool hybrid = ::statfs("/sys/fs/cgroup/unified", &fs_info) == 0 && fs_info.f_type == 0x63677270;
  if (!hybrid) return {};
  // The view is a tmpfs with only the cgroup v1 controllers. It is built aside and then moved over the
  // original.
  const std::string view = dir + "/cgroup";
  TRYV(mount_tmpfs("cgroup", view));
  for (const auto& entry : fs::directory_iterator("/sys/fs/cgroup")) {
    const std::string controller = entry.path().filename();
    if (controller == "unified" || !entry.is_directory() || entry.is_symlink()) continue;
    TRYV(mirror_entry(entry, view + "/" + controller));
  }
  return move_mount(view, "/sys/fs/cgroup");
}

Result<> mount_private_run_dir(const std::string& dir, const std::string& socket) {
  const std::string view = dir + "/run-view";
  std::error_code error;
  const std::string run = fs::canonical("/var/run", error);
  if (error) return fail(sys_error(error.value(), "stat", "/var/run"));
  TRYV(mount_tmpfs("run", view));
  for (const auto& entry : fs::directory_iterator(run)) {
    const std::string name = entry.path().filename();
    if (name != "docker.sock") TRYV(mirror_entry(entry, view + "/" + name));
  }

  const std::string link = view + "/docker.sock";
  if (::symlink(socket.c_str(), link.c_str()) != 0) return fail(sys_error(errno, "symlink", link));
  return move_mount(view, run);
}

}  // namespace panal
