// Resolves -v, --mount, --tmpfs, --volumes-from and the image's VOLUME entries to the mount points of a new
// container.
#include <algorithm>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/containers/containers.h"

namespace panal {

static std::string absolute(const std::string& path) { return "/" + clean_path(path); }

static bool escapes_root(const std::string& path) {
  int depth = 0;
  for (const auto& part : split(path, '/')) {
    if (part == "..")
      --depth;
    else if (!part.empty() && part != ".")
      ++depth;
    if (depth < 0) return true;
  }
  return path.starts_with('/');
}

static Result<Mount> parse_bind(const std::string& text) {
  auto parts = split(text, ':');
  if (parts.size() == 1 && parts[0].starts_with('/')) {
    Mount anonymous;
    anonymous.type = "volume";
    anonymous.target = parts[0];
    return anonymous;
  }
  if (parts.size() < 2 || parts.size() > 3 || parts[0].empty() || parts[1].empty())
    return fail(Code::kInvalid, "invalid volume specification: '" + text + "'");
  Mount m;
  m.type = parts[0][0] == '/' ? "bind" : "volume";
  m.source = parts[0];
  m.target = parts[1];
  if (m.type == "bind") m.create_mountpoint = true;
  if (parts.size() < 3) return m;
  m.consistency = parts[2];  // as inspect shows it
  const auto modes = split(parts[2], ',');
  for (const auto& exclusive : {std::set<std::string_view>{"ro", "rw"}, {"z", "Z"}})
    if (std::ranges::count_if(modes, [&](const auto& mode) { return exclusive.contains(mode); }) > 1)
      return fail(Code::kInvalid, "invalid mode: " + parts[2]);
  for (const auto& mode : modes) {
    if (mode == "ro")
      m.read_only = true;
    else if (mode == "nocopy" && m.type == "volume")
      m.no_copy = true;
    else if (m.type == "bind" && (mode == "rprivate" || mode == "private" || mode == "rshared" ||
                                  mode == "shared" || mode == "rslave" || mode == "slave"))
      m.propagation = mode;
    else if (mode != "rw" && mode != "z" && mode != "Z" && mode != "delegated" && mode != "cached" &&
             mode != "consistent" && !mode.empty())
      return fail(Code::kInvalid, "invalid mode: " + mode);
  }
  return m;
}

// A mount that overlaps the data root must receive unmount events, or it would keep the mounts of removed
// containers busy.
static constexpr std::string_view kPropagations[] = {"private", "rprivate", "shared",
                                                     "rshared", "slave",    "rslave"};
static Result<std::string> propagation_of(const Mount& m, const std::string& data_root) {
  const std::string source = absolute(m.source);
  const bool overlaps_data_root = is_within(source, data_root) || is_within(data_root, source);
  if (m.propagation.empty()) return std::string(overlaps_data_root ? "rslave" : "rprivate");
  if (overlaps_data_root && m.propagation != "rslave" && m.propagation != "rshared")
    return fail(Code::kInvalid,
                "invalid mount config: must use either propagation mode \"rslave\" or \"rshared\" when mount "
                "source is within the daemon root, daemon root: \"" +
                    data_root + "\", bind mount source: \"" + m.source + "\", propagation: \"" +
                    m.propagation + "\"");
  return m.propagation;
}

// Mounts must not fake the kernel's files in /proc. runc allows the same exceptions.
static bool is_forbidden_proc_path(const std::string& target) {
  if (target == "/proc") return true;
  if (!target.starts_with("/proc/")) return false;
  for (const char* allowed : {"cpuinfo", "diskstats", "meminfo", "stat", "swaps", "uptime", "loadavg",
                              "slabinfo", "net/dev", "sys/kernel/ns_last_pid", "sys/crypto/fips_enabled"})
    if (target.substr(6) == allowed) return false;
  return true;
}

using MountRequest = std::pair<Mount, bool>;  // true if it comes from --mount

static Result<std::vector<MountRequest>> mount_requests(const Container& c) {
  std::vector<MountRequest> out;
  for (const auto& text : c.host.binds) {
    TRY(Mount m, parse_bind(text));
    out.emplace_back(std::move(m), false);
  }
  for (const auto& m : c.host.mounts) out.emplace_back(m, true);
  for (const auto& [target, options] : c.host.tmpfs) {
    Mount m;
    m.type = "tmpfs";
    m.target = target;
    m.consistency = options;
    out.emplace_back(std::move(m), false);
  }
  for (const auto& [target, nothing] : c.config.volumes) {
    const bool covered = std::ranges::any_of(
        out, [&](const auto& request) { return absolute(request.first.target) == absolute(target); });
    if (covered) continue;
    Mount m;
    m.type = "volume";
    m.target = target;
    out.emplace_back(std::move(m), false);
  }
  return out;
}

static std::string invalid_mount_prefix(const Mount& m) {
  return "invalid mount config for type \"" + m.type + "\": ";
}

static Result<> check_bind(const Mount& m) {
  const std::string prefix = invalid_mount_prefix(m);
  if (m.source.empty()) return fail(Code::kInvalid, prefix + "field Source must not be empty");
  if (m.source[0] != '/')
    return fail(Code::kInvalid,
                prefix + "invalid mount path: '" + m.source + "' mount path must be absolute");
  if (!m.propagation.empty() && std::ranges::find(kPropagations, m.propagation) == std::end(kPropagations))
    return fail(Code::kInvalid, prefix + "invalid propagation mode: " + m.propagation);
  if (m.ro_non_recursive && m.ro_force_recursive)
    return fail(Code::kInvalid, "mount options conflict: ReadOnlyNonRecursive && ReadOnlyForceRecursive");
  if ((m.ro_non_recursive || m.ro_force_recursive) && !m.read_only)
    return fail(Code::kInvalid, prefix + "ReadOnlyNonRecursive and ReadOnlyForceRecursive require ReadOnly");
  return {};
}

static Result<> check_volume(const Mount& m) {
  const std::string prefix = invalid_mount_prefix(m);
  if (escapes_root(m.subpath))
    return fail(Code::kInvalid, prefix + "subpath must be a relative path within the volume");
  if (!m.subpath.empty() && m.source.empty())
    return fail(Code::kInvalid, prefix + "must not set Subpath when using anonymous volumes");
  if (m.read_only && m.source.empty())
    return fail(Code::kInvalid, prefix + "must not set ReadOnly mode when using anonymous volumes");
  return {};
}

static Result<> check_tmpfs(const Mount& m) {
  const std::string prefix = invalid_mount_prefix(m);
  if (!m.source.empty()) return fail(Code::kInvalid, prefix + "field Source must not be specified");
  for (const auto& option : m.tmpfs_options)
    if (option.empty() || option.size() > 2)
      return fail(Code::kInvalid, prefix + "invalid option array length");
  return {};
}

Result<> check_mount(const Mount& m) {
  const std::string prefix = invalid_mount_prefix(m), target = absolute(m.target);
  if (m.type != "bind" && m.type != "volume" && m.type != "image" && m.type != "tmpfs")
    return fail(Code::kInvalid, prefix + "mount type unknown");
  if (m.target.empty()) return fail(Code::kInvalid, prefix + "field Target must not be empty");
  if (m.target[0] != '/')
    return fail(Code::kInvalid,
                prefix + "invalid mount path: '" + m.target + "' mount path must be absolute");
  if (target == "/") return fail(Code::kInvalid, prefix + "invalid specification: destination can't be '/'");
  if (is_forbidden_proc_path(target))
    return fail(Code::kInvalid, "\"" + target + "\" cannot be mounted because it is inside /proc");
  if (m.type == "bind") return check_bind(m);
  if (m.type == "volume") return check_volume(m);
  if (m.type == "tmpfs") return check_tmpfs(m);
  if (escapes_root(m.image_subpath))
    return fail(Code::kInvalid, prefix + "subpath must be a relative path within the image");
  return {};
}

Result<> Containers::resolve_bind(const Mount& m, bool from_mount_api, MountPoint& point) const {
  const std::string prefix = invalid_mount_prefix(m);
  TRY(point.propagation,
      propagation_of(m, settings_.containers_dir.substr(0, settings_.containers_dir.rfind('/'))));
  if (!exists(m.source)) {
    if (from_mount_api && !m.create_mountpoint)
      return fail(Code::kInvalid, prefix + "bind source path does not exist: " + m.source);
    TRYV(make_dirs(m.source, 0755));
  }
  if (m.ro_force_recursive && !settings_.machine.recursive_read_only)
    return fail(Code::kInvalid, "recursive read-only mounts require Linux 5.12 or later");
  point.source = m.source;
  point.recursive = !m.non_recursive;
  point.ro_recursive = m.read_only && !m.ro_non_recursive && settings_.machine.recursive_read_only &&
                       exists(m.source + "/.");  // crun 1.8 supports it only for directories
  if (!from_mount_api) point.mode = m.consistency;
  return {};
}

Task<Result<>> Containers::resolve_volume(const Container& c, Mount m, bool from_mount_api,
                                          MountPoint& point) {
  point.subpath = m.subpath;
  bool created = false;
  if (m.driver_name.empty() && !from_mount_api) m.driver_name = c.host.volume_driver;
  CO_TRY(const Volume* v,
         co_await volumes_.ensure(m.source, m.driver_name, m.volume_labels, m.driver_options, created, c.id));
  point.name = v->name;
  point.source = v->mountpoint;
  point.driver = v->driver;
  point.copy_up = !m.no_copy;
  // The mode is only shown by inspect.
  point.mode = from_mount_api ? "z" : !m.consistency.empty() ? m.consistency : m.source.empty() ? "" : "z";
  co_return Result<>{};
}

Result<> Containers::resolve_image(const Container& c, const Mount& m, MountPoint& point) const {
  // Not reported as kNotFound, which would make the CLI pull the container's image.
  const auto found = images_.find(m.source);
  if (!found) return fail(Code::kInvalid, invalid_mount_prefix(m) + found.error().message);
  const Image* image = *found;
  point.name = m.source;
  point.image_id = image->id;
  point.layers = image->chain_ids;
  point.subpath = m.image_subpath;
  point.source = dir(c) + "/image-" + std::to_string(c.mounts.size()) + "/merged";
  return {};
}

static void resolve_tmpfs(const Mount& m, bool from_mount_api, MountPoint& point) {
  if (!from_mount_api) point.mode = m.consistency;  // with --mount, it has no effect on Linux
  for (const auto& option : m.tmpfs_options)
    point.mode += (point.mode.empty() ? "" : ",") + panal::join(option, "=");
  point.tmpfs_size_bytes = m.tmpfs_size_bytes;
  point.tmpfs_mode = m.tmpfs_mode;
}

// Adds the mounts of --volumes-from, except at targets that the request mounts explicitly. For a repeated
// target, the last one wins.
Result<> Containers::inherit_mounts(Container& c, const std::set<std::string>& explicit_targets,
                                    std::set<std::string>& targets) const {
  for (const auto& spec : c.host.volumes_from) {
    auto inherited = mounts_from(spec);
    if (!inherited) return fail(Code::kInvalid, inherited.error().message);
    for (auto& m : *inherited) {
      if (explicit_targets.contains(m.destination)) continue;
      if (!targets.insert(m.destination).second)
        std::erase_if(c.mounts, [&](const MountPoint& other) { return other.destination == m.destination; });
      if (m.type != "tmpfs") m.mode.clear();  // As in Docker. The mode of a tmpfs holds its mount options.
      c.mounts.push_back(std::move(m));
    }
  }
  return {};
}

Task<Result<>> Containers::resolve_mounts(Container& c) {
  CO_TRY(auto requests, mount_requests(c));
  std::set<std::string> targets, explicit_targets;
  for (auto& [m, from_mount_api] : requests)
    if (m.type != "volume" || !m.source.empty() || from_mount_api)
      explicit_targets.insert(absolute(m.target));
  CO_TRYV(inherit_mounts(c, explicit_targets, targets));
  // An inherited mount replaces the image's anonymous volume at the same target.
  std::erase_if(requests, [&](const auto& request) {
    return request.first.type == "volume" && request.first.source.empty() && !request.second &&
           targets.contains(absolute(request.first.target));
  });
  for (auto& [m, from_mount_api] : requests) {
    CO_TRYV(check_mount(m));
    const std::string target = absolute(m.target);
    if (!targets.insert(target).second) co_return fail(Code::kInvalid, "Duplicate mount point: " + target);
    MountPoint point;
    point.type = m.type;
    point.destination = target;
    point.rw = !m.read_only;
    point.propagation = m.propagation;
    if (m.type == "bind") CO_TRYV(resolve_bind(m, from_mount_api, point));
    if (m.type == "volume") CO_TRYV(co_await resolve_volume(c, m, from_mount_api, point));
    if (m.type == "image") CO_TRYV(resolve_image(c, m, point));
    if (m.type == "tmpfs") resolve_tmpfs(m, from_mount_api, point);
    c.mounts.push_back(std::move(point));
  }
  co_return Result<>{};
}

}  // namespace panal
