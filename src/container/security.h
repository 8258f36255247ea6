// --security-opt, and seccomp: Docker's profile format (rules that depend on architecture, kernel and
// capabilities) translated into the OCI runtime's. Pure.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct SecurityOptions {
  bool no_new_privileges = false;
  std::string seccomp;   // "" the daemon's default, "builtin", "unconfined", or a profile's JSON
  std::string apparmor;  // "" the daemon's default, "unconfined", or a profile's name
};
/// Whether /sys/fs/cgroup may be written; without a word: as --privileged has it.
std::optional<bool> writable_cgroups(const std::vector<std::string>& options);
/// The last word on no-new-privileges among options that parse.
bool no_new_privileges(const std::vector<std::string>& options);
/// Refuses by name what is not there (SELinux labels) and profiles that cannot be read.
Result<SecurityOptions> parse_security_options(const std::vector<std::string>& options);

struct SeccompHost {
  std::string architecture = "amd64";  // as Docker names it
  int kernel_major = 0, kernel_minor = 0;
};
/// Translates a profile in Docker's format into the "linux.seccomp" value of the OCI configuration, for a
/// container with these capabilities.
Result<std::string> seccomp_config(const std::string& profile, const std::vector<std::string>& capabilities,
                                   const SeccompHost& machine);

/// The profile of containers that name none, read once; its translations are kept per capability set.
class SeccompProfiles {
 public:
  /// `setting` is "builtin", "unconfined", or the path that `text` was read from.
  SeccompProfiles(std::string setting, std::string text, SeccompHost machine);
  SeccompProfiles(std::string setting, const Result<std::string>&, std::string text, SeccompHost machine)
      : SeccompProfiles(std::move(setting), std::move(text), std::move(machine)) {}
  SeccompProfiles() : SeccompProfiles("unconfined", std::string(), {}) {}
  /// Validates the profile that was read from a file.
  Result<> check() const;
  /// Text for a container; empty: no filter.
  Result<std::string> config(const SecurityOptions& options, bool privileged,
                             const std::vector<std::string>& capabilities);

 private:
  std::string setting_, text_;
  SeccompHost machine_;
  std::map<std::pair<bool, std::vector<std::string>>, std::string> translated_;
};

}  // namespace panal
