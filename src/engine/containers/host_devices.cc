#include "engine/containers/host_devices.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cstring>
#include <set>

#include "base/fd.h"
#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

static constexpr size_t kMaxDevices = 4096;

static std::optional<DeviceNode> stat_device(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || (!S_ISCHR(info.st_mode) && !S_ISBLK(info.st_mode)))
    return std::nullopt;
  DeviceNode node;
  node.path = path;
  node.type = S_ISBLK(info.st_mode) ? 'b' : 'c';
  node.major = major(info.st_rdev);
  node.minor = minor(info.st_rdev);
  node.mode = info.st_mode & 07777;
  node.uid = info.st_uid;
  node.gid = info.st_gid;
  return node;
}

// Walks `dir` depth-first. Symlinks are skipped, because their targets are found under their own paths.
static void collect_devices(const std::string& dir, int depth, const std::set<std::string>& excluded,
                            std::vector<DeviceNode>& out) {
  for (const auto& name : list_dir(dir)) {
    if (excluded.contains(name) || out.size() >= kMaxDevices) continue;
    const std::string path = dir + "/" + name;
    struct stat info{};
    if (::lstat(path.c_str(), &info) != 0) continue;
    if (S_ISDIR(info.st_mode) && depth < 8)
      collect_devices(path, depth + 1, excluded, out);
    else if (auto node = S_ISLNK(info.st_mode) ? std::nullopt : stat_device(path))
      out.push_back(std::move(*node));
  }
}

Result<std::vector<DeviceNode>> gather_devices(const HostConfig& host) {
  std::vector<DeviceNode> out;
  if (host.privileged) {
    // The container has its own /dev/pts, /dev/shm and so on, and the runtime creates the default nodes.
    collect_devices("/dev", 0,
                    {"pts", "shm", "fd", "mqueue", "console", ".udev", "null", "zero", "full", "random",
                     "urandom", "tty", "ptmx"},
                    out);
  }
  for (const auto& requested : host.devices) {
    if (host.privileged &&
        (requested.path_in_container.empty() || requested.path_in_container == requested.path_on_host))
      continue;  // already added above
    const auto device_error = [&](const std::string& reason) {
      return fail(Code::kInvalid, "error gathering device information while adding custom device \"" +
                                      requested.path_on_host + "\": " + reason);
    };
    struct stat info{};
    if (::stat(requested.path_on_host.c_str(), &info) != 0)
      return device_error(std::strerror(errno) == std::string("No such file or directory")
                              ? "no such file or directory"
                              : std::strerror(errno));
    std::vector<DeviceNode> found;
    if (S_ISDIR(info.st_mode))
      collect_devices(requested.path_on_host, 0, {}, found);
    else if (auto node = stat_device(requested.path_on_host))
      found.push_back(std::move(*node));
    if (found.empty()) return device_error("not a device node");
    const std::string& target =
        requested.path_in_container.empty() ? requested.path_on_host : requested.path_in_container;
    for (auto& node : found) {
      node.path = target + node.path.substr(requested.path_on_host.size());
      node.access = requested.cgroup_permissions.empty() ? "rwm" : requested.cgroup_permissions;
      out.push_back(std::move(node));
    }
  }
  return out;
}

Result<DeviceNode> resolve_cdi_node(const CdiNode& requested, uint32_t uid, uint32_t gid) {
  const std::string& path = requested.host_path.empty() ? requested.path : requested.host_path;
  const bool complete = !requested.type.empty() && (requested.major != 0 || requested.type == "p");
  DeviceNode node;
  node.path = requested.path;
  node.major = requested.major;
  node.minor = requested.minor;
  node.uid = requested.uid.value_or(uid);
  node.gid = requested.gid.value_or(gid);
  node.access = requested.permissions.empty()     ? "rwm"
                : requested.permissions == "none" ? ""
                                                  : requested.permissions;
  struct stat info{};
  const bool found = ::lstat(path.c_str(), &info) == 0;
  const char kind = !found                   ? 0
                    : S_ISBLK(info.st_mode)  ? 'b'
                    : S_ISCHR(info.st_mode)  ? 'c'
                    : S_ISFIFO(info.st_mode) ? 'p'
                                             : 0;
  const auto device_error = [](const std::string& reason) {
    return fail(Code::kInternal, "CDI device injection failed: failed to inject devices: " + reason);
  };
  if (!complete && !found)
    return device_error("failed to stat CDI host device \"" + path +
                        "\": " + sys_error(errno, "lstat", path).message);
  if (!complete && !kind)
    return device_error("failed to stat CDI host device \"" + path + "\": not a device node");
  node.mode = requested.mode.value_or(kind ? info.st_mode & 07777 : 0666);
  node.type = requested.type.empty() ? kind : requested.type[0];
  if (complete) return node;
  if (node.type != kind)
    return device_error("CDI device (\"" + requested.path + "\", \"" + path + "\"), host type mismatch (" +
                        requested.type + ", " + std::string(1, kind) + ")");
  if (kind != 'p' && requested.major == 0) {
    node.major = major(info.st_rdev);
    node.minor = minor(info.st_rdev);
  }
  return node;
}

Result<DeviceNumbers> block_device_numbers(const BlkioLimits& limits) {
  DeviceNumbers out;
  const auto add = [&out](const auto& list) -> Result<> {
    for (const auto& limit : list) {
      struct stat info{};
      if (::stat(limit.path.c_str(), &info) != 0) return fail(sys_error(errno, "stat", limit.path));
      out[limit.path] = {major(info.st_rdev), minor(info.st_rdev)};
    }
    return {};
  };
  TRYV(add(limits.weights));
  for (const auto* list : {&limits.read_bps, &limits.write_bps, &limits.read_iops, &limits.write_iops})
    TRYV(add(*list));
  return out;
}

// CDI specs are read at every start, because vendors' tools add and remove them at any time.
static constexpr size_t kMaxCdiFiles = 256, kMaxCdiFileBytes = 1 << 20;

CdiDevices read_cdi_devices(const std::vector<std::string>& dirs) {
  CdiDevices out;
  for (size_t i = 0; i < dirs.size(); ++i) {
    size_t files = 0;
    for (const auto& name : list_dir(dirs[i])) {
      const std::string path = dirs[i] + "/" + name;
      if ((!name.ends_with(".json") && !name.ends_with(".yaml")) || exists(path + "/.")) continue;
      if (++files > kMaxCdiFiles) {
        out.errors[dirs[i]].push_back("found more than " + std::to_string(kMaxCdiFiles) +
                                      " CDI spec files: the rest are ignored");
        break;
      }
      out.add(path, static_cast<int>(i), read_file(path, kMaxCdiFileBytes));
    }
  }
  (void)out.by_name(&out.errors);
  return out;
}

Task<Result<>> Containers::add_requested_devices(const Container& c, OciInputs& inputs) {
  if (c.host.device_requests.empty()) co_return Result<>{};
  auto read = [dirs = settings_.device_drivers.cdi_dirs] { return read_cdi_devices(dirs); };
  const CdiDevices cdi = co_await blocking(loop_, read);
  auto edits = resolve_device_requests(c.host.device_requests, settings_.device_drivers, cdi);
  if (!edits) {
    for (const auto& [file, errors] : cdi.errors)
      for (const auto& error : errors)
        log::warn("msg=\"failed to load a CDI spec\" file={} error=\"{}\"", file, error);
    co_return std::unexpected(edits.error());
  }
  for (const auto& requested : edits->nodes) {
    CO_TRY(DeviceNode node, resolve_cdi_node(requested, inputs.user.uid, inputs.user.gid));
    std::erase_if(inputs.devices, [&](const DeviceNode& other) { return other.path == node.path; });
    inputs.devices.push_back(std::move(node));
  }
  inputs.edits = std::move(*edits);
  co_return Result<>{};
}

}  // namespace panal
