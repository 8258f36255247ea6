#include "engine/containers/host_mounts.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <deque>
#include <set>

#include "base/mount_path.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/containers/mount_requests.h"

namespace panal {

namespace {

struct HostMount {
  std::string path;
  bool shared = false;
  bool slave = false;
};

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

// Resolves paths as a container's process will see them, before the runtime has mounted anything.
class MountTable {
 public:
  MountTable(HostFiles& files, const std::string& rootfs) : files_(files), sources_{{"", rootfs}} {}

  struct Resolved {
    std::string path;  // in the container, without symlinks; its last components may not exist
    bool through_symlink = false;
  };
  // Follows the symlinks in `path` through the root file system and the mounts added so far.
  Result<Resolved> resolve(const std::string& path) const;

  struct Location {
    std::string source;  // the host directory of the mount that holds the path; empty for a tmpfs
    std::string path;    // below `source`
  };
  Location locate(const std::string& resolved_path) const;

  // Adds a mount on top of the earlier ones.
  void add(const std::string& resolved_path, const std::string& source) { sources_[resolved_path] = source; }

 private:
  HostFiles& files_;
  std::map<std::string, std::string> sources_;  // by destination; "" is the root
};

constexpr int kMaxSymlinks = 40;  // the kernel's limit

std::string parent_of(const std::string& path) {
  return path.empty() ? path : path.substr(0, path.rfind('/'));
}

MountTable::Location MountTable::locate(const std::string& resolved_path) const {
  // The nearest mount above the path holds it. The loop ends at the latest at the root, whose key is "".
  std::string destination = resolved_path;
  while (!sources_.contains(destination)) destination = parent_of(destination);
  return {sources_.at(destination), resolved_path.substr(destination.size())};
}

Result<MountTable::Resolved> MountTable::resolve(const std::string& path) const {
  const auto components = split(path, '/');
  std::deque<std::string> pending(components.begin(), components.end());
  Resolved out;
  for (int symlinks = 0; !pending.empty();) {
    const std::string name = std::move(pending.front());
    pending.pop_front();
    if (name.empty() || name == ".") continue;
    if (name == "..") {
      out.path = parent_of(out.path);
      continue;
    }
    const Location location = locate(out.path + "/" + name);
    const std::string target = files_.read_link_in_root(location.source, location.path);
    if (target.empty()) {  // not a symlink
      out.path += "/" + name;
      continue;
    }
    if (++symlinks > kMaxSymlinks) return fail(sys_error(ELOOP, "resolve mount point", path));
    out.through_symlink = true;
    // The link's target replaces its name among the pending components. An absolute one restarts at the root.
    if (target.starts_with('/')) out.path.clear();
    const auto more = split(target, '/');
    pending.insert(pending.begin(), more.begin(), more.end());
  }
  return out;
}

}  // namespace

Result<> check_no_unfinished_restore(HostFiles& files, const std::string& dir) {
  // Releases before 0.15.0 may have left an empty one in a directory that has long been in use.
  if (files.stat(dir + kUnfinishedMarker, HostFiles::Symlink::kNoFollow).value_or(FileInfo{}).size_bytes == 0)
    return {};
  return fail(Code::kConflict, fmt::format("{0} has the files of an unfinished restore: move them away and "
                                           "restore it again, or accept them by deleting {0}{1}",
                                           dir, kUnfinishedMarker));
}

Result<> prepare_bind_source(HostFiles& files, const HostConfig& host, const MountPoint& mount,
                             const std::string& data_root) {
  TRYV(ensure_bind_source(files, host, mount));
  TRYV(check_no_unfinished_restore(files, clean_absolute_path(mount.source + "/" + mount.subpath)));
  return prepare_propagation(files, mount, data_root);
}

Result<> prepare_mount_points(const ContainerHost& host, const Container& c, OciInputs& inputs) {
  std::vector<MountPoint> ordered = c.mounts;  // in the runtime's mount order
  std::ranges::stable_sort(
      ordered, {}, [](const MountPoint& mount) { return std::ranges::count(mount.destination, '/'); });
  MountTable table(host.files, inputs.rootfs);
  for (const auto& mount : ordered) {
    const std::string& destination = mount.destination;
    const std::string source = mount.type == "tmpfs" ? "" : host.paths.mount_source(c, mount);
    // With a subpath, the runtime mounts the path that ContainerMounts has prepared.
    if (!mount.subpath.empty()) inputs.source_overrides[destination] = source;
    if (mount.type != "tmpfs") {
      TRY(inputs.source_flags[destination], host.files.mount_flags(source));
    }
    // For a file, only the parent directory of its mount point has to be resolved.
    const bool is_file = !source.empty() && !host.files.is_directory(source);
    TRY(const auto resolved,
        table.resolve(is_file ? destination.substr(0, destination.rfind('/')) : destination));
    // The directory is created in the mount that holds it, unless that is a tmpfs, which has no source.
    if (const auto location = table.locate(resolved.path);
        resolved.through_symlink && !location.source.empty())
      TRYV(host.layers.make_dir_in_root(location.source, location.path, host.id_mapping(c)));
    // Later mount points may lie inside this mount.
    if (!is_file) table.add(resolved.path, source);
  }
  return {};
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
