#include "engine/containers/host_devices.h"

#include <set>

namespace panal {

static constexpr size_t kMaxDevices = 4096;
static constexpr int kMaxDeviceDepth = 8;
static constexpr size_t kMaxCdiFiles = 256, kMaxCdiFileBytes = 1 << 20;

// Returns 'b', 'c' or 'p' as in mknod(1), or 0 for any other kind of file.
static char node_type(const FileInfo& info) {
  if (S_ISBLK(info.mode)) return 'b';
  if (S_ISCHR(info.mode)) return 'c';
  return S_ISFIFO(info.mode) ? 'p' : '\0';
}

static void add_if_device(const std::string& path, const FileInfo& info, std::vector<DeviceNode>& out) {
  const char type = node_type(info);
  if (type != 'b' && type != 'c') return;
  out.push_back({path, type, info.device_major, info.device_minor, info.permissions(), info.uid, info.gid});
}

// Walks `dir` depth-first. Symlinks are skipped, because their targets are found under their own paths.
static void collect_devices(HostFiles& files, const std::string& dir, int depth,
                            const std::set<std::string>& excluded, std::vector<DeviceNode>& out) {
  for (const auto& name : files.list_dir_or_empty(dir)) {
    if (excluded.contains(name) || out.size() >= kMaxDevices) continue;
    const std::string path = dir + "/" + name;
    const auto info = files.stat(path, HostFiles::Symlink::kNoFollow);
    if (!info) continue;
    if (info->is_directory() && depth < kMaxDeviceDepth)
      collect_devices(files, path, depth + 1, excluded, out);
    add_if_device(path, *info, out);
  }
}

Result<std::vector<DeviceNode>> devices_at(HostFiles& files, const std::string& path) {
  const auto device_error = [&](const std::string& reason) {
    return fail(Code::kInvalid,
                "error gathering device information while adding custom device \"" + path + "\": " + reason);
  };
  const auto info = files.stat(path);
  if (!info && info.error().code == Code::kNotFound) return device_error("no such file or directory");
  if (!info) return device_error(info.error().message);
  std::vector<DeviceNode> nodes;
  if (info->is_directory()) collect_devices(files, path, 0, {}, nodes);
  add_if_device(path, *info, nodes);
  if (nodes.empty()) return device_error("not a device node");
  return nodes;
}

Result<std::vector<DeviceNode>> gather_devices(HostFiles& files, const HostConfig& host) {
  std::vector<DeviceNode> out;
  if (host.privileged) {
    // The container has its own /dev/pts, /dev/shm and so on, and the runtime creates the default nodes.
    collect_devices(files, "/dev", 0,
                    {"pts", "shm", "fd", "mqueue", "console", ".udev", "null", "zero", "full", "random",
                     "urandom", "tty", "ptmx"},
                    out);
  }
  for (const auto& requested : host.devices) {
    const std::string& source = requested.path_on_host;
    const std::string& target = requested.path_in_container.empty() ? source : requested.path_in_container;
    if (host.privileged && target == source) continue;  // already added above
    TRY(auto nodes, devices_at(files, source));
    for (auto& node : nodes) {
      // The nodes of a directory keep their relative paths below the target.
      node.path = target + node.path.substr(source.size());
      node.access = requested.cgroup_permissions.empty() ? "rwm" : requested.cgroup_permissions;
      out.push_back(std::move(node));
    }
  }
  return out;
}

Result<DeviceNode> resolve_cdi_node(HostFiles& files, const CdiNode& requested, uint32_t uid, uint32_t gid) {
  const auto device_error = [](const std::string& reason) {
    return fail(Code::kInternal, "CDI device injection failed: failed to inject devices: " + reason);
  };
  const std::string& path = requested.host_path.empty() ? requested.path : requested.host_path;
  const auto info = files.stat(path, HostFiles::Symlink::kNoFollow);
  const char host_type = info ? node_type(*info) : '\0';

  DeviceNode node{.path = requested.path,
                  .type = requested.type.empty() ? host_type : requested.type[0],
                  .major = requested.major,
                  .minor = requested.minor,
                  .mode = requested.mode.value_or(host_type ? info->permissions() : 0666),
                  .uid = requested.uid.value_or(uid),
                  .gid = requested.gid.value_or(gid)};
  if (!requested.permissions.empty())
    node.access = requested.permissions == "none" ? "" : requested.permissions;
  // A complete description needs no node on the host.
  if (!requested.type.empty() && (requested.major != 0 || requested.type == "p")) return node;

  if (!host_type)
    return device_error("failed to stat CDI host device \"" + path +
                        "\": " + (info ? "not a device node" : info.error().message));
  if (node.type != host_type)
    return device_error("CDI device (\"" + requested.path + "\", \"" + path + "\"), host type mismatch (" +
                        requested.type + ", " + std::string(1, host_type) + ")");
  // The host's node supplies missing device numbers. A FIFO ('p') has none.
  if (host_type != 'p' && requested.major == 0) {
    node.major = info->device_major;
    node.minor = info->device_minor;
  }
  return node;
}

Task<Result<DeviceNumbers>> find_block_devices(Shares& shares, BlkioLimits limits) {
  std::vector<std::string> paths;
  paths.reserve(limits.weights.size());
  for (const auto& weight : limits.weights) paths.push_back(weight.path);
  for (const auto* list : {&limits.read_bps, &limits.write_bps, &limits.read_iops, &limits.write_iops})
    for (const auto& limit : *list) paths.push_back(limit.path);

  DeviceNumbers numbers;
  const auto stat = [](HostFiles& files, const std::string& path) { return files.stat(path); };
  for (const std::string& path : paths) {
    CO_TRY(const FileInfo info, co_await shares.access(UserPath(path), stat));
    numbers[path] = {info.device_major, info.device_minor};
  }
  co_return numbers;
}

CdiDevices read_cdi_devices(HostFiles& files, const std::vector<std::string>& dirs) {
  CdiDevices devices;
  for (size_t i = 0; i < dirs.size(); ++i) {
    size_t count = 0;
    for (const auto& name : files.list_dir_or_empty(dirs[i])) {
      const std::string path = dirs[i] + "/" + name;
      if ((!name.ends_with(".json") && !name.ends_with(".yaml")) || files.is_directory(path)) continue;
      if (++count > kMaxCdiFiles) {
        devices.errors[dirs[i]].push_back("found more than " + std::to_string(kMaxCdiFiles) +
                                          " CDI spec files: the rest are ignored");
        break;
      }
      // The directory's position is the spec's priority, so a later directory overrides an earlier one.
      devices.add(path, static_cast<int>(i), files.read_file(path, kMaxCdiFileBytes));
    }
  }
  (void)devices.by_name(&devices.errors);  // only the conflicts are needed here
  return devices;
}

}  // namespace panal
