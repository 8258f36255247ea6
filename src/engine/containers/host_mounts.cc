#include "engine/containers/host_mounts.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "base/text.h"
#include "engine/containers/mount_requests.h"

namespace panal {

namespace {

struct HostMount {
  std::string path;
  bool shared = false;
  bool slave = false;
};

// mountinfo writes spaces and other special characters as octal escapes such as "\040".
std::string unescape_mount_path(const std::string& text) {
  std::string path;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escaped = text[i] == '\\' && i + 3 < text.size();
    path += escaped ? static_cast<char>(std::strtol(text.substr(i + 1, 3).c_str(), nullptr, 8)) : text[i];
    if (escaped) i += 3;
  }
  return path;
}

std::vector<HostMount> read_host_mounts(HostFiles& files) {
  std::vector<HostMount> mounts;
  for (const auto& line : split(files.read_file("/proc/self/mountinfo").value_or(""), '\n')) {
    const auto fields = split(line, ' ');  // id parent device root path options [shared:1] [master:2] - ...
    if (fields.size() < 8) continue;
    HostMount mount{unescape_mount_path(fields[4])};
    for (size_t i = 6; i < fields.size() && fields[i] != "-"; ++i) {
      mount.shared |= fields[i].starts_with("shared:");
      mount.slave |= fields[i].starts_with("master:");
    }
    mounts.push_back(std::move(mount));
  }
  return mounts;
}

// Returns the deepest mount above `path`. Of several at the same place, the last one is on top.
Result<HostMount> find_host_mount(HostFiles& files, const std::string& path) {
  TRY(const std::string real, files.real_path(path));
  HostMount found;
  for (const auto& mount : read_host_mounts(files))
    if (is_within(real, mount.path) && mount.path.size() >= found.path.size()) found = mount;
  return found;
}

// Checks that the host mount which holds the source supports the propagation of a shared or slave bind mount.
// For a slave mount of a source inside the data root, it makes the host mount shared if necessary.
Result<> prepare_propagation(HostFiles& files, const MountPoint& mount, const std::string& data_root) {
  const bool shared = mount.propagation.ends_with("shared");
  if (!shared && !mount.propagation.ends_with("slave")) return {};
  TRY(const HostMount host, find_host_mount(files, mount.source));
  if (host.shared || (host.slave && !shared)) return {};
  // A container that sees the data root must not keep the mounts of removed containers. systemd makes every
  // mount shared; without it, the daemon shares the one mount that it needs.
  if (!shared && is_within(mount.source, data_root)) return files.make_mount_shared(host.path);
  // A source that contains the data root gets rslave by default, so a host mount without it is no error.
  if (!shared && is_within(data_root, mount.source)) return {};
  return fail(Code::kInvalid, "path " + mount.source + " is mounted on " + host.path +
                                  " but it is not a shared" + (shared ? "" : " or slave") + " mount");
}

// Creates a missing source directory, as -v does. It fails instead for a --mount without CreateMountpoint.
Result<> ensure_bind_source(HostFiles& files, const HostConfig& host, const MountPoint& mount) {
  if (files.exists(mount.source)) return {};
  const bool required = std::ranges::any_of(host.mounts, [&](const Mount& requested) {
    return clean_absolute_path(requested.target) == mount.destination && !requested.create_mountpoint;
  });
  if (!required) return files.make_dirs(mount.source, 0755);
  return fail(Code::kInvalid,
              "invalid mount config for type \"bind\": bind source path does not exist: " + mount.source);
}

// Returns whether the container's mapped root can enter every directory from `top` to `path`.
bool can_traverse(HostFiles& files, const Container& c, const std::string& top, const std::string& path) {
  for (size_t end = top.size(); end != std::string::npos;) {
    end = path.find('/', end + 1);
    const auto info = files.stat(path.substr(0, end));
    if (!info) return false;
    const bool owned = info->uid == c.state.root_uid || info->gid == c.state.root_gid;
    if (info->is_directory() && !(info->mode & S_IXOTH) && !owned) return false;
  }
  return true;
}

}  // namespace

Result<> prepare_bind_source(HostFiles& files, const HostConfig& host, const MountPoint& mount,
                             const std::string& data_root) {
  TRYV(ensure_bind_source(files, host, mount));
  return prepare_propagation(files, mount, data_root);
}

std::vector<MountPoint> find_submounts(HostFiles& files, const Container& c,
                                       const std::string& excluded_dir) {
  std::vector<MountPoint> submounts;
  std::set<std::string> mounted;
  for (const auto& mount : c.mounts) {
    if (mount.type != "bind" || !mount.recursive) continue;
    const auto source = files.real_path(mount.source);
    if (!source) continue;
    // The host's mount table is read only once, and only if there is a recursive bind mount.
    if (mounted.empty())
      for (const auto& host : read_host_mounts(files)) mounted.insert(host.path);
    const std::string below = *source == "/" ? *source : *source + "/";
    for (auto it = mounted.upper_bound(below); it != mounted.end() && it->starts_with(below); ++it) {
      if (it->starts_with(excluded_dir + "/") || !can_traverse(files, c, below, *it)) continue;
      MountPoint submount = mount;
      submount.source = *it;
      submount.destination += "/" + it->substr(below.size());
      // crun 1.8 supports recursive read-only mounts only for directories.
      submount.ro_recursive = mount.ro_recursive && files.is_directory(submount.source);
      submounts.push_back(std::move(submount));
    }
  }
  return submounts;
}

}  // namespace panal
