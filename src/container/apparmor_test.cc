#include "container/apparmor.h"

#include <doctest/doctest.h>
#include <fnmatch.h>

#include "base/text.h"
#include "container/security.h"

namespace panal {

TEST_CASE("AppArmor: the profile depends on the options and the host") {
  HostConfig plain, custom, unconfined, privileged;
  custom.security_opt = {"apparmor=mine"};
  unconfined.security_opt = {"apparmor:unconfined"};
  privileged.privileged = true;
  privileged.security_opt = {"apparmor=mine"};
  HostFeatures no_apparmor, kernel_only, with_default_profile;
  kernel_only.apparmor = with_default_profile.apparmor = with_default_profile.apparmor_default = true;
  for (const auto* host : {&plain, &custom, &unconfined, &privileged})
    CHECK(apparmor_profile_for(*host, no_apparmor) == "");
  CHECK(apparmor_profile_for(plain, kernel_only) == "");
  CHECK(apparmor_profile_for(custom, kernel_only) == "mine");
  CHECK(apparmor_profile_for(plain, with_default_profile) == "docker-default");
  CHECK(apparmor_profile_for(custom, with_default_profile) == "mine");
  CHECK(apparmor_profile_for(unconfined, with_default_profile) == "unconfined");
  CHECK(apparmor_profile_for(privileged, with_default_profile) == "unconfined");
}

// Returns whether a deny rule of the profile matches this path and kind of access.
static bool is_denied(const std::string& profile, const std::string& path, char access) {
  for (const auto& line : split(profile, '\n')) {
    const auto tokens = split(trim(line), ' ');
    if (tokens.size() != 3 || tokens[0] != "deny" || tokens[2].find(access) == std::string::npos) continue;
    const size_t open = tokens[1].find('{'), close = tokens[1].find('}');
    std::vector<std::string> patterns = {tokens[1]};
    if (open != std::string::npos) {
      patterns.clear();
      for (const auto& alternative : split(tokens[1].substr(open + 1, close - open - 1), ','))
        patterns.push_back(tokens[1].substr(0, open) + alternative + tokens[1].substr(close + 1));
    }
    for (const auto& pattern : patterns)
      if (::fnmatch(pattern.c_str(), path.c_str(), 0) == 0) return true;
  }
  return false;
}

TEST_CASE("AppArmor: the default profile denies the socket families that seccomp denies") {
  const std::string profile = default_apparmor_profile("unconfined");
  CHECK(profile.contains("\n  deny network alg,\n"));
  CHECK(profile.contains("\n  deny network vsock,\n"));
}

TEST_CASE("AppArmor: the default profile denies access to host settings") {
  const std::string profile = default_apparmor_profile("unconfined");
  for (const auto* path :
       {"/proc/sys/kernel/core_pattern", "/proc/sys/kernel/modprobe", "/proc/sys/vm/drop_caches",
        "/proc/sys/net/ipv4/ip_forward", "/proc/sysrq-trigger", "/proc/acpi/wakeup", "/proc/mtrr",
        "/sys/kernel/uevent_helper", "/sys/fs/selinux/load", "/sys/fs/bpf/x", "/sys/firmware/efi",
        "/sys/power/state", "/sys/kernel/security/apparmor/.remove"})
    CHECK_MESSAGE(is_denied(profile, path, 'w'), std::string(path));
  for (const auto* path : {"/proc/kcore", "/sys/firmware/acpi/tables/X", "/sys/kernel/security/lsm",
                           "/sys/devices/virtual/powercap/intel-rapl/x"})
    CHECK_MESSAGE(is_denied(profile, path, 'r'), std::string(path));
  for (const auto* path : {"/proc/1/oom_score_adj", "/proc/97/attr/exec", "/proc/sys/kernel/shmmax",
                           "/sys/fs/cgroup/a/cgroup.procs", "/srv/x", "/dev/shm/x"})
    CHECK_MESSAGE(!is_denied(profile, path, 'w'), std::string(path));
  for (const auto* path : {"/proc/meminfo", "/proc/sys/kernel/hostname", "/sys/class/net/eth0"})
    CHECK_MESSAGE(!is_denied(profile, path, 'r'), std::string(path));
  CHECK(profile.find("panald") == std::string::npos);
  CHECK(default_apparmor_profile("panald").find("peer={unconfined,crun,runc,conmon,panald}") !=
        std::string::npos);
}

}  // namespace panal
