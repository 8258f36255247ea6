#include "recovery/node/coverage.h"

#include <fmt/core.h>
#include <fnmatch.h>

#include <algorithm>

#include "base/path.h"
#include "base/shell_words.h"
#include "base/text.h"

namespace panal {

// These lists have shell patterns, which also match everything below them.
static constexpr std::string_view kSystemPaths =
    "/proc /sys /dev /var/run /var/lib/docker /run/docker* /run/panal.* /etc/localtime /etc/timezone";
static constexpr std::string_view kHostFacilities =
    "/run/dbus /run/udev /run/user /run/systemd /tmp/.X11-unix /lib/modules /usr/lib/modules";
static constexpr std::string_view kOperatingSystemTrees =
    "/bin /boot /lib /lib32 /lib64 /sbin /snap /run/containerd /run/lock /run/log /usr/bin /usr/include "
    "/usr/lib* /usr/local/bin /usr/local/sbin /usr/sbin /usr/share/ca-certificates /usr/share/fonts "
    "/usr/share/zoneinfo /usr/src/linux* /var/log /var/lib/containerd /var/lib/dbus /var/lib/dpkg "
    "/var/lib/systemd /etc/*-release /etc/ca-certificates /etc/docker /etc/fstab /etc/group /etc/gshadow "
    "/etc/hostname /etc/hosts /etc/machine-id /etc/mtab /etc/nsswitch.conf /etc/panal /etc/passwd /etc/pki "
    "/etc/resolv.conf /etc/shadow /etc/ssh /etc/ssl/certs /etc/sudoers* /etc/systemd";
// Applications have directories of their own below these.
static constexpr std::string_view kOperatingSystemParents =
    "/etc /etc/ssl /tmp /usr /usr/local /usr/share /usr/src /var /var/cache /var/lib /var/tmp";

static bool matches_any_path(const std::string& path, std::string_view patterns,
                             int flags = FNM_LEADING_DIR) {
  return std::ranges::any_of(split(patterns, ' '), [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME | flags) == 0;
  });
}

MountPlace ReservedPaths::locate(const std::string& path) const {
  if (path != data_root && is_within(data_root, path)) return MountPlace::kAboveDataRoot;
  if (is_in_project(path)) return MountPlace::kUserPath;
  if (is_within(path, data_root) || is_within(path, exec_root) || is_within(exec_root, path) ||
      matches_any_path(path, kSystemPaths))
    return MountPlace::kSystemPath;
  for (const std::string& target : targets)
    if (is_within(target, path)) return MountPlace::kAboveTarget;
  for (const std::string& target : targets)
    if (is_within(path, target)) return MountPlace::kInTarget;
  if (matches_any_path(path, kHostFacilities)) return MountPlace::kHostFacility;
  if (matches_any_path(path, kOperatingSystemTrees) ||
      matches_any_path(path, kOperatingSystemParents, /*flags=*/0))
    return MountPlace::kOperatingSystem;
  return MountPlace::kUserPath;
}

MountCoverage decide_coverage(const MountFacts& mount, const BackupCoverage& settings) {
  using enum MountCoverage;
  const bool is_selected_bind = settings.includes_binds && mount.place != MountPlace::kAnonymousVolume;
  // The first row that applies decides.
  const std::pair<bool, MountCoverage> rules[] = {
      {mount.place == MountPlace::kSystemPath, kSystemPath},
      {mount.place == MountPlace::kAboveTarget, kHasBackups},
      {mount.place == MountPlace::kTemporaryVolume, kTemporary},
      // The upload refuses a directory above the data root, which makes the backup partial.
      {mount.is_labeled, kCovered},
      {mount.place == MountPlace::kAboveDataRoot, kAboveDataRoot},
      {mount.place == MountPlace::kHostFacility, kSystemPath},
      {mount.is_included, kCovered},
      {mount.was_covered, settings.includes_all || is_selected_bind ? kCovered : kNotSelected},
      {mount.place == MountPlace::kInTarget, kHasBackups},
      {!mount.has_container, kNoContainer},
      {mount.is_writable && is_selected_bind, kCovered},
      {!settings.includes_all, kNotSelected},
      {mount.is_skipped, kSkipped},
      {mount.place == MountPlace::kOperatingSystem, mount.is_writable ? kOperatingSystem : kSystemPath},
      // A restore would write to a path that the user may not write to.
      {mount.is_restricted, kRestricted},
      {mount.is_share, kShare},
      {mount.is_large, kLarge}};
  for (const auto& [applies, coverage] : rules)
    if (applies) return coverage;
  return kCovered;
}

bool depends_on_size(MountFacts mount, const BackupCoverage& settings) {
  mount.is_share = true;
  return decide_coverage(mount, settings) == MountCoverage::kShare;
}

std::string explain_coverage(MountCoverage coverage, const MountFacts& mount, const std::string& name) {
  const auto offer = [](std::string_view reason, const std::string& flags) {
    return fmt::format("{}; \"panal backup target {}\" includes it", reason, flags);
  };
  const std::string include = "--include " + shell_quote(name);
  switch (coverage) {
    case MountCoverage::kCovered:
      return {};
    case MountCoverage::kSystemPath:
      return "it is a system path";
    case MountCoverage::kAboveDataRoot:
      return "it contains Panal's own directory";
    case MountCoverage::kHasBackups:
      return "it has the backups themselves";
    case MountCoverage::kTemporary:
      return "no restore can return it to its container, so give it a name";
    case MountCoverage::kNotSelected:
      if (mount.place == MountPlace::kAnonymousVolume) return offer("it has no name", "--all-mounts");
      return mount.is_writable ? offer("the label panal.backup.binds does not list it", "--bind-mounts all")
                               : offer("the label panal.backup.binds does not list it, and it is read-only",
                                       "--all-mounts");
    case MountCoverage::kNoContainer:
      return offer("no container has it during the backups", include);
    case MountCoverage::kSkipped:
      return "it has the label panal.backup=skip";
    case MountCoverage::kOperatingSystem:
      return offer("it belongs to the operating system", include);
    case MountCoverage::kRestricted:
      return offer("it is a read-only mount of a path that is granted to a user", include);
    case MountCoverage::kShare:
      return offer("it is on a network share, or contains one", include);
    case MountCoverage::kLarge:
      return offer("it has more than " + human_size(static_cast<double>(kLargeMountBytes)), include);
  }
  return {};
}

}  // namespace panal
