#include "container/apparmor.h"

#include <string_view>

#include "container/security.h"

namespace panal {

std::string apparmor_profile_for(const HostConfig& host, const HostFeatures& machine) {
  if (!machine.apparmor) return "";
  if (host.privileged) return "unconfined";
  const auto security = parse_security_options(host.security_opt);
  if (security && !security->apparmor.empty()) return security->apparmor;
  return machine.apparmor_default ? kDefaultAppArmorProfile : "";
}

// Returns rules that deny `permissions` for every path below `dir` that begins neither with `allowed` nor
// with one of `allowed_first_chars`. AppArmor cannot express such an exception, so there is one rule for each
// position at which a path can differ from `allowed`.
static std::string deny_all_except(std::string_view dir, std::string_view allowed,
                                   std::string_view allowed_first_chars, std::string_view permissions) {
  std::string out;
  for (size_t i = 0; i < allowed.size(); ++i) {
    out += "  deny " + std::string(dir) + std::string(allowed.substr(0, i)) + "[^" + allowed[i];
    if (i == 0) out += allowed_first_chars;
    out += "]** " + std::string(permissions) + ",\n";
  }
  return out;
}

std::string default_apparmor_profile(const std::string& daemon_profile) {
  const std::string profile_name = kDefaultAppArmorProfile;
  std::string out = "profile " + profile_name + " flags=(attach_disconnected, mediate_deleted) {\n";
  out += "  capability,\n  file,\n  network,\n  umount,\n  unix,\n\n";
  // Containers and host processes may signal and trace a container, but a container may not do so to the
  // host.
  out += "  signal (send, receive) peer=" + profile_name + ",\n";
  out += "  signal (receive) peer={unconfined,crun,runc,conmon";
  if (!daemon_profile.empty() && daemon_profile != "unconfined") out += "," + daemon_profile;
  out += "},\n";
  out += "  ptrace (trace, read, tracedby, readby) peer=" + profile_name + ",\n";
  out += "  ptrace (tracedby, readby) peer=unconfined,\n\n";
  out += "  deny mount,\n";
  // Seccomp denies these families too, but cannot read the arguments of socketcall().
  out += "  deny network alg,\n  deny network vsock,\n";
  // In /proc, a container may write only to the process directories and to the shared memory limits of its
  // own namespace.
  // The permission letters are r (read), w (write), k (lock), l (link) and x (execute).
  out += deny_all_except("/proc/", "sys/kernel/shm", "1-9", "wl");
  out += "  deny /proc/{kcore,sysrq-trigger} rwklx,\n";
  // In /sys, it may write only to the cgroup file system.
  out += deny_all_except("/sys/", "fs/cgroup/", "", "wklx");
  out += "  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,\n";
  return out + "}\n";
}

}  // namespace panal
