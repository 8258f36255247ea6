#include "container/cgroup_path.h"

namespace panal {

std::string slice_path(const std::string& name) {
  if (!name.ends_with(".slice") || name.contains('/')) return name;
  if (name == "-.slice") return "/";  // the root slice
  std::string out;
  for (size_t dash = name.find('-'); dash != std::string::npos; dash = name.find('-', dash + 1))
    out += "/" + name.substr(0, dash) + ".slice";
  return out + "/" + name;
}

std::string cgroup_path(const std::string& parent, const std::string& id) {
  std::string path = parent.empty() ? "/panal" : slice_path(parent);
  if (!path.starts_with('/')) path.insert(0, "/");
  while (path.ends_with('/')) path.pop_back();
  return path + "/" + id;
}

}  // namespace panal
