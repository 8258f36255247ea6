// The extended attributes in which overlayfs keeps its state. Root in a user namespace cannot use the
// trusted.* namespace, so there the mount has the option `userxattr` and the attributes are user.overlay.*.
// See Documentation/filesystems/overlayfs.rst in the kernel.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Whether the process started in a user namespace, such as an unprivileged LXC guest. The first call reads
// /proc, so it must come before a sandbox is entered.
bool in_user_namespace();

// "opaque" becomes trusted.overlay.opaque or user.overlay.opaque.
std::string overlay_attribute(std::string_view name);
// Whether overlayfs would interpret the attribute. An archive must never set one.
bool is_overlay_attribute(std::string_view name);

}  // namespace panal
