#include "daemon/docker_paths.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>

#include "base/fd.h"
#include "base/json.h"
#include "base/log.h"
#include "model/docker_marker.h"
#include "sys/process/find_program.h"

namespace panal {

namespace {

const std::string kDockerRoot = "/var/lib/docker";
const std::string kDockerConfig = "/etc/docker/daemon.json";
constexpr std::array kDirectories = {"/containers", "/volumes"};

bool is_docker_installed() {
  constexpr std::array kPrograms = {"dockerd", "/usr/bin/dockerd", "/usr/sbin/dockerd",
                                    "/usr/local/bin/dockerd"};
  return std::ranges::any_of(kPrograms, [](const char* program) { return !find_program(program).empty(); });
}

bool is_same_file(const std::string& a, const std::string& b) {
  struct stat first{};
  struct stat second{};
  return ::stat(a.c_str(), &first) == 0 && ::stat(b.c_str(), &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

bool is_symlink(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0 && S_ISLNK(info.st_mode);
}

// Returns whether `target` is a read-only mount of `source`, as mount_view() creates it. An administrator's
// own writable bind mount or symlink does not count.
bool is_read_only_view(const std::string& target, const std::string& source) {
  return !is_symlink(target) && is_same_file(target, source) && ::access(target.c_str(), W_OK) != 0 &&
         errno == EROFS;
}

// Removes the read-only mounts of `data_root` below /var/lib/docker. Any other mount there is left alone.
void unmount_views(const std::string& data_root) {
  bool found = false;
  for (const char* directory : kDirectories) {
    const std::string target = kDockerRoot + directory;
    if (!is_read_only_view(target, data_root + directory)) continue;
    found = true;
    if (::umount2(target.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0)
      log::warn("failed to remove a mount", {{"error", sys_error(errno, "umount", target).message}});
    ::rmdir(target.c_str());
  }
  if (found) ::rmdir(kDockerRoot.c_str());  // This fails if it has other contents.
}

// Returns the reason that /var/lib/docker must not be modified, or "" if there is none.
std::string mount_conflict(const std::string& data_root) {
  if (is_docker_installed() && !exists(kDockerDisabledFile)) return "Docker is installed";
  if (is_symlink(kDockerRoot)) return "it is a symlink";
  for (const char* directory : kDirectories) {
    const std::string target = kDockerRoot + directory;
    if (is_read_only_view(target, data_root + directory)) continue;
    // This is an administrator's own symlink or writable mount, or a directory whose files would be hidden.
    if (is_symlink(target) || is_same_file(target, data_root + directory) ||
        !list_dir_or_empty(target).empty())
      return target + " is in use";
  }
  return "";
}

// Creates a view, which is a read-only bind mount of `source` at `target`. The mount is private and not
// recursive: running containers' root file systems and network volumes, which are mounted below the source,
// would otherwise appear writable. It is read-only before it is attached, so copies that propagate to other
// mount namespaces are, too.
Result<> mount_view(const std::string& source, const std::string& target) {
  TRYV(make_dirs(source, 0711));
  TRYV(make_dirs(target, 0700));
  const Fd tree(::open_tree(AT_FDCWD, source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  if (!tree) return fail(sys_error(errno, "open_tree", source));
  mount_attr attributes{.attr_set = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV,
                        .propagation = MS_PRIVATE};
  if (::mount_setattr(tree.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) != 0)
    return fail(sys_error(errno, "mount_setattr", source));
  if (::move_mount(tree.get(), "", AT_FDCWD, target.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return fail(sys_error(errno, "move_mount", target));
  return {};
}

Result<> mount_views(const std::string& data_root) {
  TRYV(make_dirs(kDockerRoot, 0700));
  // Only the mode of the data root keeps other users out of the volumes.
  if (::chmod(kDockerRoot.c_str(), 0700) != 0) return fail(sys_error(errno, "chmod", kDockerRoot));
  for (const char* directory : kDirectories)
    if (!is_read_only_view(kDockerRoot + directory, data_root + directory))
      TRYV(mount_view(data_root + directory, kDockerRoot + directory));
  return {};
}

bool is_in_docker_root(const std::string& path) { return (path + "/").starts_with(kDockerRoot + "/"); }

// Unless the setting is given, only a daemon with the default data root creates the mounts.
bool wants_views(const DaemonOptions& options) {
  return options.docker_mounts.value_or(is_same_file(options.data_root, kDefaultDataRoot));
}

// This file records that a migrated host has had the views, on which its scripts may therefore rely.
std::string views_marker(const DaemonOptions& options) { return options.data_root + "/had-docker-mounts"; }

}  // namespace

void reconcile_docker_mounts(const DaemonOptions& options) {
  // A data root inside /var/lib/docker must not be hidden by these mounts.
  if (is_in_docker_root(options.data_root)) return;
  if (!wants_views(options)) {
    ::unlink(views_marker(options).c_str());
    return unmount_views(options.data_root);
  }
  if (const std::string reason = mount_conflict(options.data_root); !reason.empty()) {
    log::info(fmt::format("volumes and logs are not mounted below {}", kDockerRoot), {{"reason", reason}});
    return unmount_views(options.data_root);
  }
  auto mounted = mount_views(options.data_root);
  if (mounted && exists(kDockerDisabledFile) && !exists(views_marker(options)))
    mounted = write_file_atomic(views_marker(options), "");
  if (!mounted)
    log::warn(fmt::format("failed to mount volumes and logs below {}", kDockerRoot),
              {{"error", mounted.error().message}});
}

std::vector<std::string> find_lost_docker_mounts(const DaemonOptions& options) {
  std::vector<std::string> lost;
  if (!wants_views(options) || is_in_docker_root(options.data_root) ||
      (!exists(views_marker(options)) && !exists(kDockerRoot + "/before-panal/volumes")))
    return lost;
  for (const char* directory : kDirectories)
    if (!is_same_file(kDockerRoot + directory, options.data_root + directory))
      lost.push_back(kDockerRoot + directory);
  return lost;
}

bool is_purged_with_docker(const std::string& data_root) {
  return is_same_file(data_root + "/..", kDockerRoot) && !is_symlink(kDockerRoot) && is_docker_installed();
}

std::string docker_volumes_view(const std::string& data_root) {
  const std::string view = kDockerRoot + "/volumes";
  return is_read_only_view(view, data_root + "/volumes") ? view : "";
}

void release_docker_mounts_for(const std::string& data_root) {
  if (is_in_docker_root(data_root)) unmount_views(kDefaultDataRoot);
}

// cAdvisor reads image/overlay2/layerdb/mounts/ID/mount-id below the data root, as in Docker's layout.
void link_layer_database(const std::string& data_root) {
  const std::string directory = data_root + "/image/overlay2/layerdb";
  const std::string link = directory + "/mounts";
  auto result = make_dirs(directory, 0700);
  if (result && ::symlink("../../../containers", link.c_str()) != 0 && errno != EEXIST)
    result = fail(sys_error(errno, "symlink", link));
  if (!result) log::warn("cAdvisor will not find the containers", {{"error", result.error().message}});
}

bool is_shared_with_docker(const std::string& config_file) {
  return is_same_file(config_file, kDockerConfig) &&
         (is_docker_installed() || exists(kDockerDisabledFile) || exists(kDockerConfig + ".before-panal"));
}

// The file is not read by default: it may be left from a Docker installation, and its data-root or hosts
// would then change a working node at the next upgrade.
std::vector<std::string> docker_config_warnings(const DaemonOptions& options) {
  if (options.is_config_file_explicit || is_same_file(options.config_file, kDockerConfig) ||
      is_docker_installed())
    return {};
  const auto text = read_file(kDockerConfig, 1 << 20);
  const auto settings = parse_json(text.value_or(""));
  if (!settings || !settings->is_object() || settings->get_object().empty()) return {};
  return {kDockerConfig + " has no effect: move its settings to " + options.config_file +
          ", or replace that file with a symlink to it"};
}

}  // namespace panal
