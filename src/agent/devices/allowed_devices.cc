#include "agent/devices/allowed_devices.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/containers/host_devices.h"
#include "model/device_offer.h"

namespace panal {

namespace {

// A unit identifies the hardware behind a name: a device number such as "c 188:0", or the name of a CDI
// device without device nodes. Only one task at a time may hold a unit, unless it is shared.
using Units = std::set<std::string>;
using UnitsByName = std::map<std::string, Units>;
using Changes = DirectoryWatch::Changes;
enum class Sharing { kExclusive, kShared };

// The offer is part of the node's description, whose size the leader limits.
constexpr size_t kMaxOfferBytes = 64 << 10;
constexpr size_t kJsonOverheadBytes = 32;  // per device
// Where udev creates symlinks with stable names.
constexpr const char* kAliasPatterns[] = {"/dev/*",          "/dev/serial/by-*/*", "/dev/disk/by-*/*",
                                          "/dev/dri/by-*/*", "/dev/input/by-*/*",  "/dev/snd/by-*/*",
                                          "/dev/v4l/by-*/*"};

std::string unit_of(const DeviceNode& node) {
  return fmt::format("{} {}:{}", node.type, node.major, node.minor);
}
std::string directory_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

// Removes the units that all devices of one CDI kind have in common. Some vendors list a control node, such
// as /dev/kfd, in each device of a kind. It does not identify any of them, unless a device has no other node.
void remove_common_units(UnitsByName& devices) {
  if (devices.empty()) return;
  Units common = devices.begin()->second;
  for (const auto& [name, units] : devices)
    std::erase_if(common, [&](const std::string& unit) { return !units.contains(unit); });
  if (std::ranges::any_of(devices, [&](const auto& device) { return device.second == common; })) return;
  for (auto& [name, units] : devices)
    std::erase_if(units, [&](const std::string& unit) { return common.contains(unit); });
}

// Drops devices from the end until the estimated size of their JSON fits in kMaxOfferBytes.
void truncate_offer(std::vector<NamedDevice>& devices) {
  size_t size_bytes = 0;
  const auto first_omitted = std::ranges::find_if(devices, [&](const NamedDevice& device) {
    size_bytes += kJsonOverheadBytes + device.name.size() + join(device.units, "\",\"").size();
    return size_bytes > kMaxOfferBytes;
  });
  if (first_omitted == devices.end()) return;
  log::warn("the settings allow too many devices; offering only some of them to services",
            {{"offered", first_omitted - devices.begin()}, {"allowed", devices.size()}});
  devices.erase(first_omitted, devices.end());
}

class DeviceScan {
 public:
  DeviceScan(const std::vector<std::string>& cdi_dirs, HostFiles& files, DirectoryWatch& watch)
      : cdi_dirs_(cdi_dirs), files_(files), watch_(watch) {}

  void allow(const std::string& pattern, Sharing sharing) {
    if (is_cdi_name(pattern)) return allow_cdi(pattern, sharing);
    for (const std::string& path : expand(pattern)) allow_path(path, sharing);
  }

  // Adds the other names of the allowed device nodes. Call it after the last allow().
  void add_aliases() {
    if (allowed_nodes_.empty()) return;
    // The candidates are the subdirectories of /dev that hold an allowed name, and udev's symlinks. A
    // candidate becomes a name only if all of its device nodes are allowed.
    std::set<std::string> candidates;
    for (const auto& [name, units] : names_)
      if (name.starts_with("/dev/") && directory_of(name) != "/dev") candidates.insert(directory_of(name));
    for (const char* pattern : kAliasPatterns)
      for (const std::string& path : expand(pattern))
        if (is_symlink_to_node(path)) candidates.insert(path);

    for (const std::string& path : candidates) {
      Units units;
      for (const DeviceNode& node : nodes_at(path)) units.insert(unit_of(node));
      if (!units.empty() && std::ranges::includes(allowed_nodes_, units)) names_[path] = std::move(units);
    }
  }

  // Returns one entry for each allowed name. Of several names for the same GPU, only the first counts as a
  // GPU.
  std::vector<NamedDevice> devices() const {
    std::vector<NamedDevice> devices;
    Units gpu_units;  // of the GPUs so far
    for (const auto& [name, units] : names_) {
      NamedDevice device{.name = name};
      // The offer lists only the exclusive units, so a shared device has none.
      std::ranges::set_difference(units, shared_units_, std::back_inserter(device.units));
      // Vendors list each GPU by index and by UUID, and all of them together as "all".
      const std::string_view id = gpu_id(name, /*driver=*/"");
      device.is_gpu =
          !id.empty() && id != "all" && std::ranges::find_first_of(units, gpu_units) == units.end();
      if (device.is_gpu) gpu_units.insert(units.begin(), units.end());
      devices.push_back(std::move(device));
    }
    return devices;
  }

 private:
  // Returns the existing paths that match, and watches each directory on the way to them.
  std::vector<std::string> expand(const std::string& pattern) {
    std::vector<std::string> matches = {""};
    for (const std::string& component : split(pattern.substr(1), '/')) {
      const bool has_wildcard = component.find_first_of("*?") != std::string::npos;
      for (const std::string& directory : std::exchange(matches, {})) {
        const std::string path = directory.empty() ? "/" : directory;
        // Directories such as /tmp and /run change often. Outside /dev, a directory is therefore not watched
        // if the component has no wildcard and already exists as a subdirectory.
        const bool is_present = !has_wildcard && files_.is_directory(directory + "/" + component);
        if (!is_present || directory.starts_with("/dev")) watch_.add(path, Changes::kEntries);
        for (const std::string& name : has_wildcard ? files_.list_dir_or_empty(path) : std::vector{component})
          if (glob_match(component, name) && files_.exists(directory + "/" + name))
            matches.push_back(directory + "/" + name);
      }
    }
    return matches;
  }

  bool is_symlink_to_node(const std::string& path) {
    return files_.stat(path, HostFiles::Symlink::kNoFollow).value_or(FileInfo{}).is_symlink() &&
           !files_.is_directory(path);
  }

  // Returns the nodes that a container would get for this path.
  std::vector<DeviceNode> nodes_at(const std::string& path) {
    if (files_.is_directory(path)) watch_.add(path, Changes::kEntries);
    return devices_at(files_, path).value_or(std::vector<DeviceNode>{});
  }

  // Whether the path exists, and root owns each symlink among its components.
  bool is_trusted_path(const std::string& path) {
    for (std::string part = path; !part.empty(); part = directory_of(part)) {
      const auto entry = files_.stat(part, HostFiles::Symlink::kNoFollow);
      if (!entry || (entry->is_symlink() && entry->uid != 0)) return false;
    }
    return true;
  }

  // Allows the device nodes at `path`, and offers each under `path`, its own path and its real path.
  void allow_path(const std::string& path, Sharing sharing) {
    // Otherwise, a user who may write to a directory could make any device match a wildcard.
    if (!is_trusted_path(path)) return;

    for (const DeviceNode& node : nodes_at(path)) {
      const std::string unit = unit_of(node), real_path = files_.real_path(node.path).value_or(node.path);
      watch_.add(directory_of(real_path), Changes::kEntries);
      allowed_nodes_.insert(unit);
      if (sharing == Sharing::kShared) shared_units_.insert(unit);
      for (const std::string& name : {path, node.path, real_path}) names_[name].insert(unit);
    }
  }

  // Allows the CDI devices that match a pattern such as "nvidia.com/gpu=*". The part before "=" is the kind.
  void allow_cdi(const std::string& pattern, Sharing sharing) {
    for (const auto& [name, units] : cdi_devices_of(pattern.substr(0, pattern.find('=')))) {
      if (!matches_device_pattern(pattern, name)) continue;
      names_[name] = units;
      if (sharing == Sharing::kShared) shared_units_.insert(units.begin(), units.end());
    }
  }

  // Reads the CDI specs on first use, and watches their directories.
  const CdiDevices& cdi_specs() {
    if (cdi_specs_) return *cdi_specs_;
    for (const std::string& directory : cdi_dirs_)
      for (const std::string& path : expand("/" + clean_path(directory)))
        watch_.add(path, Changes::kEntriesAndContent);
    return cdi_specs_.emplace(read_cdi_devices(files_, cdi_dirs_));
  }

  // Returns the devices of a kind, such as "nvidia.com/gpu", whose device nodes are all present.
  UnitsByName cdi_devices_of(const std::string& kind) {
    UnitsByName devices;
    for (const auto& [name, spec] : cdi_specs().by_name()) {
      // The spec's own edits apply to each of its devices, so they must be supported and resolvable too.
      if (spec->kind != kind || !spec->edits.unsupported_field.empty() || !resolve_units(spec->edits))
        continue;
      const OciEdits& edits = spec->devices.at(name.substr(kind.size() + 1));
      if (const auto units = resolve_units(edits); units && edits.unsupported_field.empty())
        devices[name] = units->empty() ? Units{name} : *units;
    }
    remove_common_units(devices);

    // By convention, "all" includes every other device, even one without device nodes.
    if (const auto all = devices.find(kind + "=all"); all != devices.end())
      for (const auto& [name, units] : devices)
        if (name != all->first) all->second.insert(units.begin(), units.end());
    return devices;
  }

  // Returns the units of the device nodes that the CDI edits add to a container, or nullopt if a node is
  // missing.
  std::optional<Units> resolve_units(const OciEdits& edits) {
    Units units;
    for (const CdiNode& requested : edits.nodes) {
      const std::string& path = requested.host_path.empty() ? requested.path : requested.host_path;
      if (path.starts_with('/')) (void)expand(path);  // Only the watches are needed.
      const auto node = resolve_cdi_node(files_, requested, /*uid=*/0, /*gid=*/0);
      if (!node) return std::nullopt;
      // The type 'p' is a FIFO, which has no device number.
      if (node->type != 'p') units.insert(unit_of(*node));
    }
    return units;
  }

  const std::vector<std::string>& cdi_dirs_;
  HostFiles& files_;
  DirectoryWatch& watch_;
  std::optional<CdiDevices> cdi_specs_;  // read on first use
  UnitsByName names_;                    // with shared units, too
  Units allowed_nodes_;                  // those that a path allows; a CDI name allows only itself
  Units shared_units_;
};

}  // namespace

DeviceOffer scan_devices(const DevicePolicy& policy, const std::vector<std::string>& cdi_dirs,
                         HostFiles& files, DirectoryWatch& watch) {
  DeviceScan scan(cdi_dirs, files, watch);
  for (const std::string& pattern : policy.exclusive) scan.allow(pattern, Sharing::kExclusive);
  for (const std::string& pattern : policy.shared) scan.allow(pattern, Sharing::kShared);
  scan.add_aliases();

  DeviceOffer offer{.patterns = policy.exclusive,
                    .devices = scan.devices(),
                    .cgroup_rules = policy.cgroup_rules,
                    .privileged = policy.privileged};
  offer.patterns.insert(offer.patterns.end(), policy.shared.begin(), policy.shared.end());
  truncate_offer(offer.devices);
  return offer;
}

}  // namespace panal
