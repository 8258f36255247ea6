#include "lab/rootless_prerequisites.h"

#include <pwd.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/text.h"
#include "client/config.h"
#include "model/userns_remap.h"
#include "sys/process/find_program.h"

namespace panal {

static std::string read_proc_value(const std::string& path) {
  return std::string(trim(read_file("/proc/" + path).value_or("")));
}

static Result<IdRange> find_subordinate_ids(const std::string& file) {
  const passwd* entry = ::getpwuid(::geteuid());
  const std::string name = entry ? entry->pw_name : client::get_env("USER");
  TRY(const auto ranges,
      parse_subordinate_ids({name, name, ::geteuid()}, file, read_file(file).value_or("")));
  return ranges.front();
}

static void add_kernel_restrictions(std::string& missing) {
  if (read_proc_value("sys/user/max_user_namespaces") == "0")
    missing += "\n  user namespaces are disabled by the sysctl user.max_user_namespaces";
  if (read_proc_value("sys/kernel/unprivileged_userns_clone") == "0")
    missing += "\n  user namespaces are disabled by the sysctl kernel.unprivileged_userns_clone";
  if (read_proc_value("sys/kernel/apparmor_restrict_unprivileged_userns") == "1" &&
      read_proc_value("self/attr/current") == "unconfined")
    missing +=
        "\n  user namespaces are restricted by the sysctl kernel.apparmor_restrict_unprivileged_userns";
}

std::string cgroup_dir_of(const RootlessHost& host, const std::string& pid) {
  for (const std::string& line : split(read_proc_value(pid + "/cgroup"), '\n'))
    if (line.starts_with("0::")) return host.cgroup_mount + line.substr(3);
  return host.cgroup_mount;
}

Result<RootlessHost> examine_rootless_host() {
  RootlessHost host;
  std::string missing;
  add_kernel_restrictions(missing);
  if (find_program("newuidmap").empty() || find_program("newgidmap").empty())
    missing += "\n  newuidmap is not installed; Debian and Ubuntu have it in the package uidmap";
  for (const auto& [file, range] :
       {std::pair{"/etc/subuid", &host.subordinate_uids}, {"/etc/subgid", &host.subordinate_gids}}) {
    if (const auto found = find_subordinate_ids(file))
      *range = *found;
    else
      missing += "\n  " + found.error().message;
  }

  host.cgroup_mount = exists("/sys/fs/cgroup/unified") ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";
  host.has_user_manager =
      exists(client::get_env("XDG_RUNTIME_DIR") + "/systemd/private") && !find_program("systemd-run").empty();
  if (!exists(host.cgroup_mount + "/cgroup.controllers"))
    missing += "\n  cgroup v2 is not mounted";
  else if (!host.has_user_manager && ::access(cgroup_dir_of(host, "self").c_str(), W_OK) != 0)
    missing +=
        "\n  the user has no cgroup; log in directly or over SSH instead of with su, so that systemd "
        "provides one";
  if (missing.empty()) return host;
  return fail(Code::kForbidden,
              "panal lab must run as root on this machine; use sudo, or fix the following:" + missing);
}

}  // namespace panal
