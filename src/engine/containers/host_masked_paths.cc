#include "engine/containers/host_masked_paths.h"

#include <set>

#include "base/text.h"
#include "container/oci_spec.h"

namespace panal {

std::vector<std::string> host_masked_paths(HostFiles& files, const std::string& cpu_dir) {
  std::set<int64_t> cpus;
  for (const auto& name : files.list_dir_or_empty(cpu_dir))
    if (const auto number = name.starts_with("cpu") ? parse_int(name.substr(3)) : std::nullopt)
      cpus.insert(*number);

  std::vector<std::string> paths = default_masked_paths();
  for (const int64_t cpu : cpus) {
    std::string path = cpu_dir + "/cpu" + std::to_string(cpu) + "/thermal_throttle";
    if (files.exists(path)) paths.push_back(std::move(path));
  }
  return paths;
}

}  // namespace panal
