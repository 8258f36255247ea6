// Selects the AppArmor profile of a container and generates the daemon's default profile. These functions do
// no I/O.
#pragma once
#include "container/resources.h"

namespace panal {

// The default profile has Docker's name, because users pass that name to --security-opt.
inline constexpr const char* kDefaultAppArmorProfile = "docker-default";

// Returns "unconfined" for a privileged container, or else the profile from --security-opt, or else the
// default one if the daemon can load it. Returns an empty string otherwise, and always if the kernel has no
// AppArmor.
std::string apparmor_profile_for(const HostConfig& host, const HostFeatures& machine);

// Returns the default profile in the syntax of apparmor_parser. It allows signals from `daemon_profile`,
// under which the daemon itself runs.
std::string default_apparmor_profile(const std::string& daemon_profile);

}  // namespace panal
