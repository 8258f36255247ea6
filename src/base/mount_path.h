// Paths in /proc/self/mountinfo, /proc/self/mounts and /etc/fstab.
#pragma once
#include <cstdlib>
#include <string>

namespace panal {

// These tables have spaces and other special characters as octal escapes such as "\040".
inline std::string unescape_mount_path(const std::string& text) {
  std::string path;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escaped = text[i] == '\\' && i + 3 < text.size();
    path += escaped ? static_cast<char>(std::strtol(text.substr(i + 1, 3).c_str(), nullptr, 8)) : text[i];
    if (escaped) i += 3;
  }
  return path;
}

}  // namespace panal
