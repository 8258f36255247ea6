// Prepares the host side of a container's mounts: bind sources, volumes with their own file system, image
// mounts and subpaths.
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "base/in_root.h"
#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "engine/containers/mount_table.h"

namespace panal {

static std::string mount_index(const Container& c, const MountPoint& m) {
  const auto position = std::ranges::find_if(
      c.mounts, [&](const MountPoint& other) { return other.destination == m.destination; });
  return std::to_string(position - c.mounts.begin());
}

std::string Containers::subpath_mount(const Container& c, const MountPoint& m) const {
  return dir(c) + "/subpath-" + mount_index(c, m);
}

// A symlink that leaves the source is rejected. Resolving it inside the source would be safe for the host,
// but a link to "/" would give the container the whole source instead of the subpath.
static Result<> bind_subpath(LayerStore& layers, const MountPoint& m, const std::string& target) {
  TRY(const Fd source, open_root(m.source));
  if (!open_resolved(source.get(), m.subpath, O_PATH, RESOLVE_BENEATH) && errno == EXDEV)
    return fail(Code::kInvalid, m.type + " " + m.name + ": subpath " + m.subpath +
                                    ": path concatenation escapes the base directory");
  auto bound = layers.bind_in_root(m.source, m.subpath, target);
  if (!bound) return fail(wrap(m.type + " " + m.name + ": cannot access path " + m.subpath, bound.error()));
  return {};
}

Task<Result<>> Containers::mount_image(const Container& c, const MountPoint& m) {
  CO_TRY(auto numbers, layer_numbers(m.layers));
  const std::string dir = m.source.substr(0, m.source.rfind('/'));
  CO_TRYV(make_dirs(dir, 0700));
  CO_TRYV(co_await layers_.mount_rootfs(dir, std::move(numbers), LayerStore::Durability::kDurable,
                                        id_mapping(c)));
  if (m.subpath.empty()) co_return Result<>{};
  co_return bind_subpath(layers_, m, subpath_mount(c, m));
}

namespace {

struct HostMount {
  std::string path;
  bool shared = false;
  bool slave = false;
};

Result<HostMount> find_host_mount(const std::string& path) {
  std::error_code error;
  const std::string real = std::filesystem::canonical(path, error).string();
  if (error) return fail(sys_error(error.value(), "stat", path));
  HostMount out;
  for (const auto& line : split(read_file("/proc/self/mountinfo").value_or(""), '\n')) {
    const auto fields = split(line, ' ');  // id parent device root path options [shared:1] [master:2] - ...
    if (fields.size() < 8 || !is_within(real, fields[4]) || fields[4].size() < out.path.size()) continue;
    out = {fields[4]};
    for (size_t i = 6; i < fields.size() && fields[i] != "-"; ++i) {
      out.shared |= fields[i].starts_with("shared:");
      out.slave |= fields[i].starts_with("master:");
    }
  }
  return out;
}

// Mount events only propagate to a bind mount if the mount that holds its source passes them on.
Result<> prepare_propagation(const MountPoint& m, const std::string& data_root) {
  const bool shared = m.propagation.ends_with("shared");
  if (!shared && !m.propagation.ends_with("slave")) return {};
  TRY(const HostMount host, find_host_mount(m.source));
  if (host.shared || (host.slave && !shared)) return {};
  // A container that sees the data root must not keep the mounts of removed containers. systemd makes every
  // mount shared; without it, the daemon shares the one mount that it needs.
  if (!shared && is_within(m.source, data_root)) {
    if (::mount(nullptr, host.path.c_str(), nullptr, MS_SHARED, nullptr) == 0) return {};
    return fail(sys_error(errno, "make mount shared", host.path));
  }
  if (!shared && is_within(data_root, m.source)) return {};  // rslave is the default here, not a request
  return fail(Code::kInvalid, "path " + m.source + " is mounted on " + host.path + " but it is not a shared" +
                                  (shared ? "" : " or slave") + " mount");
}

// The source may have been removed since the creation. Only --mount requires it to exist.
Result<> ensure_bind_source(const HostConfig& host, const MountPoint& m) {
  if (exists(m.source)) return {};
  const bool required = std::ranges::any_of(host.mounts, [&](const Mount& requested) {
    return "/" + clean_path(requested.target) == m.destination && !requested.create_mountpoint;
  });
  if (!required) return make_dirs(m.source, 0755);
  return fail(Code::kInvalid,
              "invalid mount config for type \"bind\": bind source path does not exist: " + m.source);
}

}  // namespace

bool is_within(const std::string& path, const std::string& directory) {
  return path == directory || path.starts_with(directory.ends_with('/') ? directory : directory + "/");
}

Task<Result<>> Containers::set_up_mounts(const Container& c) {
  for (const auto& m : c.mounts) {
    if (m.type == "bind") {
      const auto prepare = [&, data_root = settings_.containers_dir.substr(
                                   0, settings_.containers_dir.rfind('/'))]() -> Result<> {
        TRYV(ensure_bind_source(c.host, m));
        return prepare_propagation(m, data_root);
      };
      CO_TRYV(co_await blocking(loop_, prepare, Lane::kRemote));
    }
    if (m.type == "image") CO_TRYV(co_await mount_image(c, m));
    if (m.type != "volume") continue;
    CO_TRYV(co_await volumes_.mount(m.name));
    if (announced_mounts_.insert(c.id + m.destination).second)
      events_.publish("volume", "mount", m.name,
                      {{"container", c.id},
                       {"destination", m.destination},
                       {"driver", m.driver},
                       {"propagation", m.propagation},
                       {"read/write", m.rw ? "true" : "false"}});
    if (!m.subpath.empty()) CO_TRYV(bind_subpath(layers_, m, subpath_mount(c, m)));
  }
  co_return Result<>{};
}

Task<void> Containers::tear_down_mounts(const Container& c) {
  if (c.state.root_uid) tear_down_user_namespace(c);
  for (const auto& m : c.mounts) {
    if (!m.subpath.empty()) layers_.unmount_shm(subpath_mount(c, m));
    if (m.type == "image")
      if (auto result = co_await layers_.unmount_rootfs(m.source.substr(0, m.source.rfind('/'))); !result)
        log::warn("msg=\"failed to unmount an image mount\" container={} error=\"{}\"", c.id,
                  result.error().message);
    if (m.type != "volume") continue;
    if (announced_mounts_.erase(c.id + m.destination) > 0)
      events_.publish("volume", "unmount", m.name, {{"container", c.id}, {"driver", m.driver}});
    const bool used = std::ranges::any_of(containers_, [&](const auto& other) {
      const LiveContainer& candidate = *other.second;
      if (candidate.record.id == c.id || (!is_up(candidate.record.state.phase) &&
                                          candidate.file_operations.empty() && !candidate.mutex.locked()))
        return false;
      return std::ranges::any_of(candidate.record.mounts,
                                 [&](const MountPoint& n) { return n.type == "volume" && n.name == m.name; });
    });
    if (used) continue;
    if (auto result = co_await volumes_.unmount(m.name); !result)
      log::warn("msg=\"failed to unmount a volume\" volume={} error=\"{}\"", m.name, result.error().message);
  }
}

static Result<std::vector<std::string>> mount_flags(const std::string& path) {
  struct statvfs info{};
  if (::statvfs(path.c_str(), &info) != 0) return fail(sys_error(errno, "statfs", path));
  std::vector<std::string> out;
  for (const auto& [flag, name] : {std::pair<unsigned long, const char*>{ST_RDONLY, "ro"},
                                   {ST_NOSUID, "nosuid"},
                                   {ST_NODEV, "nodev"},
                                   {ST_NOEXEC, "noexec"}})
    if (info.f_flag & flag) out.emplace_back(name);
  return out;
}

// Reads the mount flags of the sources, and creates the directories that dangling symlinks on the way to a
// mount point lead to, because the runtime does not. The sources may be on unresponsive network file systems.
Task<Result<>> Containers::prepare_mount_points(const Container& c, OciInputs& inputs) {
  if (c.mounts.empty()) co_return Result<>{};
  const auto work = [this, &c, &inputs, ids = id_mapping(c)]() -> Result<> {
    std::vector<MountPoint> ordered = c.mounts;  // in the runtime's mount order
    std::ranges::stable_sort(ordered, {},
                             [](const MountPoint& m) { return std::ranges::count(m.destination, '/'); });
    MountTable table(inputs.rootfs);
    for (const auto& m : ordered) {
      std::string source;
      if (m.type != "tmpfs") {
        const auto other = inputs.source_overrides.find(m.destination);
        source = other == inputs.source_overrides.end() ? m.source : other->second;
        TRY(inputs.source_flags[m.destination], mount_flags(source));
      }
      std::error_code error;
      const bool is_file = !source.empty() && !std::filesystem::is_directory(source, error);
      const std::string directory =
          is_file ? m.destination.substr(0, m.destination.rfind('/')) : m.destination;
      TRY(const auto resolved, table.resolve(directory));
      if (const auto position = table.locate(resolved.path);
          resolved.through_symlink && !position.source.empty())
        TRYV(layers_.make_dir_in_root(position.source, position.path, ids));
      if (!is_file) table.add(resolved.path, source);
    }
    return {};
  };
  co_return co_await blocking(loop_, work, Lane::kRemote);
}

// Returns the mounts that --volumes-from "NAME", "NAME:ro" or "NAME:rw" inherits.
Result<std::vector<MountPoint>> Containers::mounts_from(const std::string& spec) const {
  const size_t colon = spec.find(':');
  const std::string name = spec.substr(0, colon);
  if (name.empty()) return fail(Code::kInvalid, "invalid volumes-from specification: '" + spec + "'");
  bool read_only = false;
  if (colon != std::string::npos)
    for (const auto& mode : split(spec.substr(colon + 1), ',')) {
      if (mode == "ro")
        read_only = true;
      else if (mode != "rw" && mode != "z" && mode != "Z")
        return fail(Code::kInvalid, "invalid mode: " + spec.substr(colon + 1));
    }
  TRY(const LivePtr other, find(name));
  std::vector<MountPoint> out;
  for (MountPoint m : other->record.mounts) {
    if (m.type == "tmpfs" || m.type == "image") continue;  // these are private to that container
    m.rw = m.rw && !read_only;
    m.copy_up = false;
    out.push_back(std::move(m));
  }
  return out;
}

}  // namespace panal
