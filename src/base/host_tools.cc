#include "base/host_tools.h"

#include <utility>

namespace panal {

static constexpr std::pair<const char*, const char*> kPackageInstallCommands[] = {
    {"/usr/bin/apt-get", "apt-get install --reinstall"},
    {"/usr/bin/dnf", "dnf install"},
    {"/usr/bin/zypper", "zypper install --force"},
    {"/usr/bin/pacman", "pacman -S"},
    {"/sbin/apk", "apk add"}};

// The service managers and the log file are those of packaging/setup/functions.
HostTools choose_host_tools(const std::function<bool(const std::string&)>& has_path) {
  HostTools tools;
  if (!has_path("/run/systemd/system")) {
    const bool has_openrc = has_path("/run/openrc");
    const bool has_log = has_path("/var/log/panal.log");
    tools.start_daemon = has_openrc ? "rc-service panal start" : "";
    tools.restart_daemon = has_openrc ? "rc-service panal restart" : "";
    tools.show_daemon_log = has_log ? "tail -n 20 /var/log/panal.log" : "";
    tools.search_daemon_log = has_log ? "tail -n 10000 /var/log/panal.log | grep" : "";
    tools.synchronize_clock.clear();
  }

  tools.install_package.clear();
  for (const auto& [program, command] : kPackageInstallCommands)
    if (tools.install_package.empty() && has_path(program)) tools.install_package = command;
  // Only an installation from the archive has the checksums.
  if (!has_path("/usr/bin/apt-get") || has_path("/usr/lib/panal/SHA256SUMS")) tools.reinstall_panal.clear();
  if (!has_path("/usr/sbin/update-grub")) tools.update_grub.clear();
  if (!has_path("/usr/bin/editor")) tools.editor = "vi";
  return tools;
}

}  // namespace panal
