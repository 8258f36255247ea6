// Computes the cgroup path of a container from --cgroup-parent.
#pragma once
#include <string>

namespace panal {

// Expands a slice name as systemd nests it: "a-b.slice" becomes "/a.slice/a-b.slice". Other names are
// returned unchanged.
std::string slice_path(const std::string& name);
// Returns the container's cgroup, which is "/panal/ID" if `parent` is empty.
std::string cgroup_path(const std::string& parent, const std::string& id);

}  // namespace panal
