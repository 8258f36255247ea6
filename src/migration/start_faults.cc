#include "migration/start_faults.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "base/in_root.h"
#include "base/path.h"
#include "base/text.h"
#include "migration/files.h"

namespace panal::migration {

using StartCause = StartFault::Cause;
using StartCauses = std::vector<std::pair<StartCause, std::string>>;  // each with its subject

static bool is_missing_path(const std::string& path) { return !may_exist(trace_path(path).back()); }

// Compares `source` with what the container has at `destination`.
static std::optional<StartCause> compare_mount(const Json& container, const std::string& source,
                                               const std::string& destination) {
  // The files of /proc depend on who reads them.
  if (is_within(clean_absolute_path(source), "/proc")) return std::nullopt;
  const auto root = open_root("/proc/" + string_at(container, {"State", "Pid"}) + "/root");
  const auto file = root ? open_in_root(root->get(), destination, O_PATH) : fail(root.error());
  struct stat mounted{};
  const bool is_known = file && ::fstat(file->get(), &mounted) == 0;
  struct stat current{};
  // The dot makes an automount appear.
  if (::stat((source + "/.").c_str(), &current) != 0 && ::stat(source.c_str(), &current) != 0)
    return is_missing_path(source) ? std::optional(StartCause::kMissingPath) : std::nullopt;
  if (!is_known || (mounted.st_dev == current.st_dev && mounted.st_ino == current.st_ino))
    return std::nullopt;
  const bool has_same_type = (mounted.st_mode & S_IFMT) == (current.st_mode & S_IFMT);
  return mounted.st_nlink == 0 && has_same_type ? StartCause::kReplacedPath : StartCause::kOtherPath;
}

static std::string volume_subpath(const Json& container, const std::string& destination) {
  for (const Json& mount : array_at(container, {"HostConfig", "Mounts"}))
    if (const std::string subpath = string_at(mount, {"VolumeOptions", "Subpath"});
        !subpath.empty() &&
        clean_absolute_path(string_at(mount, {"Target"})) == clean_absolute_path(destination))
      return "/" + subpath;
  return "";
}

static void add_mount_causes(const Inventory& inventory, const Json& container, const Json& mount,
                             StartCauses& causes) {
  const std::string destination = string_at(mount, {"Destination"});
  std::string source = string_at(mount, {"Source"});
  if (string_at(mount, {"Type"}) != "bind") {
    const auto* volume = std::ranges::find(inventory.volumes, string_at(mount, {"Name"}), display_name);
    if (volume == inventory.volumes.end() || string_at(*volume, {"Driver"}) != "local") return;
    const std::string device = string_at(*volume, {"Options", "device"});
    const std::vector<std::string> options = split(string_at(*volume, {"Options", "o"}), ',');
    if (std::ranges::count(options, "bind") + std::ranges::count(options, "rbind") > 0) {
      source = device;
    } else if (!device.empty()) {
      if (device.starts_with("/dev/") && is_missing_path(device))
        causes.emplace_back(StartCause::kMissingDevice, device);
      return;
    }
    source += volume_subpath(container, destination);
  }
  if (!source.starts_with('/')) return;
  if (const auto cause = compare_mount(container, source, destination)) causes.emplace_back(*cause, source);
}

static void add_device_causes(const Json& container, StartCauses& causes) {
  for (const char* list : {"Devices", "BlkioWeightDevice", "BlkioDeviceReadBps", "BlkioDeviceWriteBps",
                           "BlkioDeviceReadIOps", "BlkioDeviceWriteIOps"})
    for (const Json& device : array_at(container, {"HostConfig", list}))
      if (const std::string path = string_at(device, {"PathOnHost"}) + string_at(device, {"Path"});
          path.starts_with('/') && is_missing_path(path))
        causes.emplace_back(StartCause::kMissingDevice, path);
}

static void add_reference_causes(const Inventory& inventory, const Json& container, StartCauses& causes) {
  for (const std::string& reference : required_containers(container)) {
    const auto* other = std::ranges::find(inventory.containers, reference, display_name);
    if (other == inventory.containers.end())
      other = std::ranges::find_if(inventory.containers, [&reference](const Json& candidate) {
        return id_of(candidate).starts_with(reference);
      });
    if (other == inventory.containers.end())
      causes.emplace_back(StartCause::kMissingContainer, reference);
    else if (!is_active(*other))
      causes.emplace_back(StartCause::kStoppedContainer, display_name(*other));
  }
}

std::vector<StartFault> find_start_faults(const Inventory& inventory) {
  JsonArray containers = inventory.containers;
  std::ranges::copy_if(inventory.other_containers, std::back_inserter(containers), is_task_container);
  std::vector<StartFault> faults;
  for (const Json& container : containers) {
    // One that waits for a restart does not work now, either.
    if (!is_active(container) || bool_at(container, {"State", "Restarting"})) continue;
    StartCauses causes;
    for (const Json& mount : array_at(container, {"Mounts"}))
      add_mount_causes(inventory, container, mount, causes);
    add_device_causes(container, causes);
    add_reference_causes(inventory, container, causes);
    const bool is_task = is_task_container(container);
    const std::string name = is_task
                                 ? string_at(container, {"Config", "Labels", "com.docker.swarm.service.name"})
                                 : display_name(container);
    for (const auto& [cause, subject] : causes)
      faults.push_back({is_task ? "service" : "container", name, cause, subject});
  }
  return faults;
}

}  // namespace panal::migration
