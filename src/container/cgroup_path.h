// Where a parent of control groups (--cgroup-parent) stands in their hierarchy. Pure.
#pragma once
#include <string>

namespace panal {

/// A slice's name as systemd nests it: "/a.slice/a-b.slice" for "a-b.slice"; all else as it is.
std::string slice_path(const std::string& name);
/// The control group of a container: "/panal/ID" without a parent.
std::string cgroup_path(const std::string& parent, const std::string& id);

}  // namespace panal
