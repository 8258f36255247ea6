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

// The language knows no "all below this folder but that": one pattern for each place where a path can part
// from what is kept. `also` joins the characters that may follow the folder.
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
  // Who may reach in: each other, and the host's programs; nothing reaches out.
  out += "  signal (send, receive) peer=" + profile_name + ",\n";
  out += "  signal (receive) peer={unconfined,crun,runc,conmon";
  if (!daemon_profile.empty() && daemon_profile != "unconfined") out += "," + daemon_profile;
  out += "},\n";
  out += "  ptrace (trace, read, tracedby, readby) peer=" + profile_name + ",\n";
  out += "  ptrace (tracedby, readby) peer=unconfined,\n\n";
  out += "  deny mount,\n";
  // In /proc a program writes to what belongs to processes, and to its own namespace's shared memory limits.
  out += deny_all_except("/proc/", "sys/kernel/shm", "1-9", "wl");
  out += "  deny /proc/{kcore,sysrq-trigger} rwklx,\n";
  out += deny_all_except("/sys/", "fs/cgroup/", "", "wklx");
  out += "  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,\n";
  return out + "}\n";
}

}  // namespace panal
