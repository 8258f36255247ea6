#include "base/host_tools.h"

namespace panal {
namespace {

struct PackageTool {
  const char* path;
  const char* install;
  const char* reinstall;
  const char* ssh_package;
};

constexpr PackageTool kPackageTools[] = {
    {"/usr/bin/apt-get", "apt install", "apt-get install --reinstall", "openssh-client"},
    {"/usr/bin/dnf", "dnf install", "dnf install", "openssh-clients"},
    {"/usr/bin/zypper", "zypper install", "zypper install --force", "openssh-clients"},
    {"/usr/bin/pacman", "pacman -S", "pacman -S", "openssh"},
    {"/sbin/apk", "apk add", "apk add", "openssh-client"}};

const PackageTool* find_package_tool(const std::function<bool(const std::string&)>& has_path) {
  for (const PackageTool& tool : kPackageTools)
    if (has_path(tool.path)) return &tool;
  return nullptr;
}

}  // namespace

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

  const PackageTool* tool = find_package_tool(has_path);
  tools.install_package = tool ? tool->reinstall : "";
  // Only an installation from the archive has the checksums.
  if (!has_path("/usr/bin/apt-get") || has_path("/usr/lib/panal/SHA256SUMS")) tools.reinstall_panal.clear();
  if (!has_path("/usr/sbin/update-grub")) tools.update_grub.clear();
  if (!has_path("/usr/bin/editor")) tools.editor = "vi";
  tools.join_docker_group = has_path("/usr/bin/doas") && !has_path("/usr/bin/sudo") ? "doas " : "sudo ";
  tools.join_docker_group +=
      has_path("/usr/sbin/usermod") ? "usermod -aG docker \"$USER\"" : "addgroup \"$USER\" docker";
  return tools;
}

std::string missing_program_message(const std::string& program, const std::string& package,
                                    const std::function<bool(const std::string&)>& has_path) {
  const PackageTool* tool = find_package_tool(has_path);
  if (!tool) return program + " is not installed: install it in a directory of the daemon's PATH";
  return program + " is not installed: run \"" + tool->install + " " +
         (program == "ssh" ? tool->ssh_package : package) + "\"";
}

}  // namespace panal
