#include "engine/containers/mount_requests.h"

#include <algorithm>
#include <set>

#include "base/path.h"
#include "base/text.h"

namespace panal {

// Returns whether `path` is absolute or leaves its base directory through "..". Symlinks are not resolved.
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

static Mount make_mount(std::string type, std::string target) {
  Mount mount;
  mount.type = std::move(type);
  mount.target = std::move(target);
  return mount;
}

static bool is_propagation(const std::string& mode) {
  constexpr std::string_view kPropagations[] = {"private", "rprivate", "shared",
                                                "rshared", "slave",    "rslave"};
  return std::ranges::find(kPropagations, mode) != std::end(kPropagations);
}

// Parses a value of -v: "TARGET" for an anonymous volume, or "SOURCE:TARGET[:MODES]", where SOURCE is a host
// path or a volume name. The SELinux and consistency modes are accepted and have no effect.
static Result<MountRequest> parse_bind(const std::string& text) {
  auto parts = split(text, ':');
  if (parts.size() == 1 && parts[0].starts_with('/')) return MountRequest{make_mount("volume", parts[0])};
  if (parts.size() < 2 || parts.size() > 3 || parts[0].empty() || parts[1].empty())
    return fail(Code::kInvalid, "invalid volume specification: '" + text + "'");
  Mount mount = make_mount(parts[0][0] == '/' ? "bind" : "volume", parts[1]);
  mount.source = parts[0];
  if (mount.type == "bind") mount.create_mountpoint = true;
  if (parts.size() < 3) return MountRequest{mount};
  const auto modes = split(parts[2], ',');
  for (const auto& exclusive : {std::set<std::string_view>{"ro", "rw"}, {"z", "Z"}})
    if (std::ranges::count_if(modes, [&](const auto& mode) { return exclusive.contains(mode); }) > 1)
      return fail(Code::kInvalid, "invalid mode: " + parts[2]);
  for (const auto& mode : modes) {
    if (mode == "ro")
      mount.read_only = true;
    else if (mode == "nocopy" && mount.type == "volume")
      mount.no_copy = true;
    else if (mount.type == "bind" && is_propagation(mode))
      mount.propagation = mode;
    else if (mode != "rw" && mode != "z" && mode != "Z" && mode != "delegated" && mode != "cached" &&
             mode != "consistent" && !mode.empty())
      return fail(Code::kInvalid, "invalid mode: " + mode);
  }
  return MountRequest{.mount = mount, .mode = parts[2]};
}

Result<std::string> bind_propagation(const Mount& mount, const std::string& data_root) {
  const std::string source = clean_absolute_path(mount.source);
  const bool overlaps_data_root = is_within(source, data_root) || is_within(data_root, source);
  if (mount.propagation.empty()) return std::string(overlaps_data_root ? "rslave" : "rprivate");
  if (overlaps_data_root && mount.propagation != "rslave" && mount.propagation != "rshared")
    return fail(Code::kInvalid,
                "invalid mount config: must use either propagation mode \"rslave\" or \"rshared\" when mount "
                "source is within the daemon root, daemon root: \"" +
                    data_root + "\", bind mount source: \"" + mount.source + "\", propagation: \"" +
                    mount.propagation + "\"");
  return mount.propagation;
}

// Returns whether a mount at `target` could fake the kernel's files in /proc. The listed files are exempt, as
// in runc.
static bool is_forbidden_proc_path(const std::string& target) {
  if (target == "/proc") return true;
  if (!target.starts_with("/proc/")) return false;
  for (const char* allowed : {"cpuinfo", "diskstats", "meminfo", "stat", "swaps", "uptime", "loadavg",
                              "slabinfo", "net/dev", "sys/kernel/ns_last_pid", "sys/crypto/fips_enabled"})
    if (target.substr(6) == allowed) return false;
  return true;
}

Result<std::vector<MountRequest>> mount_requests(const Container& c) {
  std::vector<MountRequest> out;
  for (const auto& text : c.host.binds) {
    TRY(MountRequest request, parse_bind(text));
    out.push_back(std::move(request));
  }
  for (const auto& mount : c.host.mounts) out.push_back({.mount = mount, .from_mount_api = true});
  for (const auto& [target, options] : c.host.tmpfs)
    out.push_back({.mount = make_mount("tmpfs", target), .mode = options});
  for (const auto& [target, unused] : c.config.volumes) {
    const bool covered = std::ranges::any_of(out, [&](const auto& request) {
      return clean_absolute_path(request.mount.target) == clean_absolute_path(target);
    });
    if (!covered) out.push_back({make_mount("volume", target)});
  }
  return out;
}

Result<std::vector<MountRequest>> imported_mount_requests(const Container& c) {
  TRY(std::vector<MountRequest> requests, mount_requests(c));
  for (const MountPoint& point : c.mounts) {
    if (point.type != "volume" && point.type != "bind") continue;
    auto request = std::ranges::find(requests, clean_absolute_path(point.destination),
                                     [](const auto& each) { return clean_absolute_path(each.mount.target); });
    if (request == requests.end())
      request = requests.insert(request, {make_mount("volume", point.destination)});
    Mount& mount = request->mount;
    // An inherited mount has no request of its own, and may replace an anonymous volume.
    if (request->is_implicit_volume()) {
      mount.type = point.type;
      mount.source = point.source;
      mount.read_only = !point.rw;
      if (point.propagation != "rprivate") mount.propagation = point.propagation;
    }
    if (mount.type != "volume" || point.type != "volume") continue;
    mount.source = point.name;
    mount.driver_name = point.driver;
    if (!point.copy_up) mount.no_copy = true;  // The other engine has populated the volume.
  }
  for (MountRequest& request : requests) request.is_imported = true;
  return requests;
}

static std::string invalid_mount_prefix(const Mount& mount) {
  return "invalid mount config for type \"" + mount.type + "\": ";
}

Error invalid_mount_error(const Mount& mount, const std::string& reason) {
  return {Code::kInvalid, invalid_mount_prefix(mount) + reason};
}

static Result<> check_bind(const Mount& mount) {
  const std::string prefix = invalid_mount_prefix(mount);
  if (mount.source.empty()) return fail(Code::kInvalid, prefix + "field Source must not be empty");
  if (mount.source[0] != '/')
    return fail(Code::kInvalid,
                prefix + "invalid mount path: '" + mount.source + "' mount path must be absolute");
  if (!mount.propagation.empty() && !is_propagation(mount.propagation))
    return fail(Code::kInvalid, prefix + "invalid propagation mode: " + mount.propagation);
  if (mount.ro_non_recursive && mount.ro_force_recursive)
    return fail(Code::kInvalid, "mount options conflict: ReadOnlyNonRecursive && ReadOnlyForceRecursive");
  if ((mount.ro_non_recursive || mount.ro_force_recursive) && !mount.read_only)
    return fail(Code::kInvalid, prefix + "ReadOnlyNonRecursive and ReadOnlyForceRecursive require ReadOnly");
  return {};
}

static Result<> check_volume(const Mount& mount) {
  const std::string prefix = invalid_mount_prefix(mount);
  if (escapes_root(mount.subpath))
    return fail(Code::kInvalid, prefix + "subpath must be a relative path within the volume");
  if (!mount.subpath.empty() && mount.source.empty())
    return fail(Code::kInvalid, prefix + "must not set Subpath when using anonymous volumes");
  if (mount.read_only && mount.source.empty())
    return fail(Code::kInvalid, prefix + "must not set ReadOnly mode when using anonymous volumes");
  return {};
}

// Checks the form of a tmpfs mount. Unlike Docker, which allows only exec and noexec, it accepts any option
// name.
static Result<> check_tmpfs(const Mount& mount) {
  const std::string prefix = invalid_mount_prefix(mount);
  if (!mount.source.empty()) return fail(Code::kInvalid, prefix + "field Source must not be specified");
  // An option is [name] or [name, value].
  for (const auto& option : mount.tmpfs_options)
    if (option.empty() || option.size() > 2)
      return fail(Code::kInvalid, prefix + "invalid option array length");
  return {};
}

Result<> check_mount(const Mount& mount) {
  const std::string prefix = invalid_mount_prefix(mount), target = clean_absolute_path(mount.target);
  if (mount.type != "bind" && mount.type != "volume" && mount.type != "image" && mount.type != "tmpfs")
    return fail(Code::kInvalid, prefix + "mount type unknown");
  if (mount.target.empty()) return fail(Code::kInvalid, prefix + "field Target must not be empty");
  if (mount.target[0] != '/')
    return fail(Code::kInvalid,
                prefix + "invalid mount path: '" + mount.target + "' mount path must be absolute");
  if (target == "/") return fail(Code::kInvalid, prefix + "invalid specification: destination can't be '/'");
  if (is_forbidden_proc_path(target))
    return fail(Code::kInvalid, "\"" + target + "\" cannot be mounted because it is inside /proc");
  if (mount.type == "bind") return check_bind(mount);
  if (mount.type == "volume") return check_volume(mount);
  if (mount.type == "tmpfs") return check_tmpfs(mount);
  // Only the type "image" remains.
  if (escapes_root(mount.image_subpath))
    return fail(Code::kInvalid, prefix + "subpath must be a relative path within the image");
  return {};
}

Result<VolumesFrom> parse_volumes_from(const std::string& spec) {
  const size_t colon = spec.find(':');
  VolumesFrom out{spec.substr(0, colon)};
  if (out.container.empty())
    return fail(Code::kInvalid, "invalid volumes-from specification: '" + spec + "'");
  if (colon == std::string::npos) return out;
  for (const auto& mode : split(spec.substr(colon + 1), ',')) {
    if (mode != "ro" && mode != "rw" && mode != "z" && mode != "Z")
      return fail(Code::kInvalid, "invalid mode: " + spec.substr(colon + 1));
    out.read_only |= mode == "ro";
  }
  return out;
}

}  // namespace panal
