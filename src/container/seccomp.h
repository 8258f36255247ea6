// Selects a container's seccomp filter. Docker's profiles have rules that depend on the architecture, the
// kernel and the capabilities, and these are resolved here for the OCI runtime. These functions do no I/O.
#pragma once
#include <map>

#include "container/security.h"

namespace panal {

struct SeccompHost {
  std::string architecture = "amd64";  // Docker's name for it
  int kernel_major = 0, kernel_minor = 0;
};
// Translates a profile in Docker's format into the "linux.seccomp" value of the OCI configuration, for a
// container with these capabilities.
Result<std::string> seccomp_config(const std::string& profile, const std::vector<std::string>& capabilities,
                                   const SeccompHost& machine);

// Selects the seccomp profile of a container. The translations of the default profiles are cached per
// capability set.
class SeccompProfiles {
 public:
  // `setting` is "builtin", "unconfined", or the path that `text` was read from.
  SeccompProfiles(std::string setting, std::string text, SeccompHost machine);
  SeccompProfiles() : SeccompProfiles("unconfined", std::string(), {}) {}
  // Validates the profile that was read from a file.
  Result<> check() const;
  // Returns the "linux.seccomp" value for a container, or an empty string for no filter. A profile in
  // `options` always applies. Without one, a privileged container has no filter, and any other has the
  // daemon's.
  Result<std::string> config(const SecurityOptions& options, bool privileged,
                             const std::vector<std::string>& capabilities) const;

 private:
  std::string setting_, text_;
  SeccompHost machine_;
  mutable std::map<std::pair<bool, std::vector<std::string>>, std::string> translated_;
};

}  // namespace panal
