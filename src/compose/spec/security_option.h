// The entries of `security_opt`: "no-new-privileges", "seccomp=./profile.json", "apparmor:unconfined".
#pragma once
#include <string>
#include <string_view>

namespace panal::compose {

struct SecurityOption {
  // The separator is "=", or ":" in the older notation.
  explicit SecurityOption(std::string_view text) {
    const size_t separator = text.find(text.contains('=') ? '=' : ':');
    name = text.substr(0, separator);
    if (separator != std::string_view::npos) value = text.substr(separator + 1);
  }

  // Whether the value is the path of a seccomp profile, which the client must read.
  bool names_seccomp_file() const {
    return name == "seccomp" && !value.empty() && value != "unconfined" && value != "builtin" &&
           !value.starts_with('{');
  }

  std::string name;
  std::string value;
};

}  // namespace panal::compose
