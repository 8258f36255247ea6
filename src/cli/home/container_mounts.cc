#include "cli/home/container_mounts.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include "base/in_root.h"
#include "base/path.h"

namespace panal::home {

static std::optional<struct stat> read_status(const std::string& root, const std::string& path) {
  const Result<Fd> directory = open_root(root);
  const Result<Fd> file = directory ? open_in_root(directory->get(), path, O_PATH) : fail(directory.error());
  struct stat status = {};
  return file && ::fstat(file->get(), &status) == 0 ? std::optional(status) : std::nullopt;
}

static bool is_project_mount(const client::ContainerMount& mount, const std::string& root) {
  return mount.name.empty() && !root.empty() && is_within(mount.source, root);
}

std::vector<std::string> find_replaced_sources(const client::ContainerDetails& container,
                                               const std::string& root) {
  std::vector<std::string> sources;
  for (const client::ContainerMount& mount : container.mounts) {
    if (!container.is_running || !is_project_mount(mount, root)) continue;
    const auto mounted = read_status("/proc/" + std::to_string(container.pid) + "/root", mount.destination);
    const auto source = read_status("/", mount.source);
    if (mounted && source && (mounted->st_dev != source->st_dev || mounted->st_ino != source->st_ino))
      sources.push_back(mount.source);
  }
  return sources;
}

bool has_unusable_mount_point(const client::ContainerDetails& container, const std::string& root) {
  return std::ranges::any_of(container.mounts, [&](const client::ContainerMount& mount) {
    if (!is_project_mount(mount, root)) return false;
    const auto point = read_status(container.writable_layer, mount.destination),
               source = read_status("/", mount.source);
    // An absent source would become a directory, so a running container is better off as it is.
    if (!point || (!source && container.is_running)) return false;
    return S_ISDIR(point->st_mode) != (!source || S_ISDIR(source->st_mode));
  });
}

}  // namespace panal::home
