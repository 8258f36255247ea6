#include "model/bind_grant.h"

#include <fnmatch.h>

#include <algorithm>
#include <span>

#include "base/path.h"
#include "base/text.h"

namespace panal {

namespace {

// Both members are shell patterns, separated by spaces.
struct PathPatterns {
  std::string_view parents, names;
};

// These have credentials, devices or sockets. A read-only mount does not prevent a connection to a socket.
constexpr PathPatterns kUnreadablePaths[] = {
    {"/", "boot dev proc run sys"},
    {"/etc/",
     "NetworkManager credstore* docker gshadow* krb5.keytab kubernetes panal pki/tls/private security "
     "shadow* "
     "ssh ssl/private wireguard"},
    {"/root/ /home/*/", ".*history .aws .docker .git-credentials .gnupg .kube .netrc .ssh"},
    {"/var/", "run spool"},
    {"/var/lib/", "cloud containerd containers docker incus kubelet lxd panal sss"}};

// The host runs programs from these, or reads its own settings.
constexpr PathPatterns kUnwritablePaths[] = {
    {"/ /usr/ /usr/local/", "bin lib lib32 lib64 libexec libx32 sbin"},
    {"/", "nix opt/cni opt/containerd snap"},
    {"/usr/ /usr/local/", "etc include share"},
    {"/etc/",
     "*.* *rc *tab X11 acpi aliases alternatives apache2 apk apparmor apt audit bash_completion "
     "ca-certificates cdi chrony cloud cni containerd containers dbus-1 default dhcp dkms dnf dpkg "
     "environment "
     "exports fail2ban firewalld gitconfig group* hostname hosts init* iptables kernel localtime machine-id "
     "modules needrestart netplan network* nginx openvpn passwd* perl pki polkit-1 postfix ppp profile "
     "python* "
     "selinux shells skel ssl sub?id sudoers sysconfig systemd timezone udev ufw vim xdg yum zsh"},
    {"/root/ /home/*/", ".* bin"},
    {"/var/cache/ /var/lib/", "apt debconf dkms dnf dpkg polkit-1 rpm snapd sudo systemd"}};

constexpr PathPatterns kPathsToReview[] = {{"/", "etc root usr"}, {"/var/", "backups cache lib log"}};
// Every account of a host can read these.
constexpr PathPatterns kPublicPaths[] = {
    {"/etc/", "group hostname hosts localtime machine-id os-release passwd ssl/certs timezone"},
    {"/usr/", "bin lib share"}};

std::vector<std::string> expand_patterns(std::span<const PathPatterns> table) {
  std::vector<std::string> patterns;
  for (const PathPatterns& row : table)
    for (const std::string& parent : split(row.parents, ' '))
      for (const std::string& name : split(row.names, ' ')) patterns.push_back(parent + name);
  return patterns;
}

bool is_within_any(const std::string& path, std::span<const PathPatterns> table) {
  return std::ranges::any_of(expand_patterns(table), [&path](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME | FNM_LEADING_DIR) == 0;
  });
}

bool overlaps_any(const std::string& path, std::span<const PathPatterns> table) {
  const auto is_below_path = [&path](const std::string& pattern) { return is_within(pattern, path); };
  return is_within_any(path, table) || std::ranges::any_of(expand_patterns(table), is_below_path);
}

}  // namespace

BindGrant BindGrant::parse(const std::string& text) {
  const bool is_read_only = text.ends_with(":ro");
  if (!is_read_only && !text.ends_with(":rw")) return {text};
  return {text.substr(0, text.rfind(':')), is_read_only ? PathAccess::kRead : PathAccess::kWrite};
}

PathAccess grantable_access(const std::string& path) {
  if (overlaps_any(path, kUnreadablePaths)) return PathAccess::kNone;
  return overlaps_any(path, kUnwritablePaths) ? PathAccess::kRead : PathAccess::kWrite;
}

bool needs_review(const BindGrant& grant) {
  const std::string& path = grant.path;
  if (grant.access == PathAccess::kRead && is_within_any(path, kPublicPaths)) return false;
  const bool is_home = ::fnmatch("/home/*", path.c_str(), FNM_PATHNAME) == 0;
  return is_home || path.contains("/.") || path.ends_with(".sock") || is_within_any(path, kPathsToReview);
}

}  // namespace panal
