// The commands with which an administrator manages the daemon and the packages of this host. Advice uses
// them, so that it names only programs that the host has.
#pragma once
#include <functional>
#include <string>

namespace panal {

// The defaults are those of Debian with Panal's package. A command is empty if the host has no known one.
struct HostTools {
  std::string start_daemon = "systemctl start panal";
  std::string restart_daemon = "systemctl restart panal";
  std::string show_daemon_log = "journalctl -u panal -n 20";
  std::string search_daemon_log = "journalctl -u panal --grep";  // takes a word
  std::string synchronize_clock = "timedatectl set-ntp true";
  std::string install_package = "apt-get install --reinstall";  // takes a name
  std::string reinstall_panal = "apt-get install --reinstall ./panal_*.deb";
  std::string update_grub = "update-grub";
  std::string join_docker_group = "sudo usermod -aG docker \"$USER\"";
  std::string editor = "editor";  // takes files; never empty
};

// `has_path` returns whether a file or directory exists.
HostTools choose_host_tools(const std::function<bool(const std::string&)>& has_path);

// Says that `program` is not installed, and how to install it on this host. `package` is Debian's name.
std::string missing_program_message(const std::string& program, const std::string& package,
                                    const std::function<bool(const std::string&)>& has_path);

}  // namespace panal
