#include "image/overlay.h"

#include <sys/stat.h>

namespace panal {

bool in_user_namespace() {
  static const bool inside = [] {
    constexpr ino_t kInitialUserNamespace = 0xEFFFFFFD;  // the kernel's PROC_USER_INIT_INO
    struct stat info;
    return ::stat("/proc/self/ns/user", &info) == 0 && info.st_ino != kInitialUserNamespace;
  }();
  return inside;
}

std::string overlay_attribute(std::string_view name) {
  return (in_user_namespace() ? "user.overlay." : "trusted.overlay.") + std::string(name);
}

bool is_overlay_attribute(std::string_view name) {
  return name.starts_with("trusted.overlay.") || (in_user_namespace() && name.starts_with("user.overlay."));
}

}  // namespace panal
