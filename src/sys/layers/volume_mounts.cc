#include "sys/layers/volume_mounts.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "base/in_root.h"
#include "base/text.h"
#include "sys/loop/async_fd.h"

namespace panal {

namespace {

struct MountOptions {
  unsigned long flags = 0, propagation = 0;
  std::string data;  // The filesystem-specific options.
};

// Splits options in the syntax of mount(8) into the flags and the data of mount(2).
MountOptions parse_options(const std::string& text) {
  struct MountFlag {
    const char* name;
    unsigned long flag;
    bool clear;
  };
  static constexpr MountFlag kFlags[] = {{"defaults", 0, true},
                                         {"ro", MS_RDONLY, false},
                                         {"rw", MS_RDONLY, true},
                                         {"nosuid", MS_NOSUID, false},
                                         {"suid", MS_NOSUID, true},
                                         {"nodev", MS_NODEV, false},
                                         {"dev", MS_NODEV, true},
                                         {"noexec", MS_NOEXEC, false},
                                         {"exec", MS_NOEXEC, true},
                                         {"sync", MS_SYNCHRONOUS, false},
                                         {"async", MS_SYNCHRONOUS, true},
                                         {"dirsync", MS_DIRSYNC, false},
                                         {"remount", MS_REMOUNT, false},
                                         {"mand", MS_MANDLOCK, false},
                                         {"nomand", MS_MANDLOCK, true},
                                         {"noatime", MS_NOATIME, false},
                                         {"atime", MS_NOATIME, true},
                                         {"nodiratime", MS_NODIRATIME, false},
                                         {"diratime", MS_NODIRATIME, true},
                                         {"bind", MS_BIND, false},
                                         {"rbind", MS_BIND | MS_REC, false},
                                         {"relatime", MS_RELATIME, false},
                                         {"norelatime", MS_RELATIME, true},
                                         {"strictatime", MS_STRICTATIME, false},
                                         {"nostrictatime", MS_STRICTATIME, true}};
  static constexpr MountFlag kPropagation[] = {
      {"private", MS_PRIVATE, false},       {"rprivate", MS_PRIVATE | MS_REC, false},
      {"shared", MS_SHARED, false},         {"rshared", MS_SHARED | MS_REC, false},
      {"slave", MS_SLAVE, false},           {"rslave", MS_SLAVE | MS_REC, false},
      {"unbindable", MS_UNBINDABLE, false}, {"runbindable", MS_UNBINDABLE | MS_REC, false}};
  MountOptions out;
  for (const auto& option : split(text, ',')) {
    bool known = option.empty();
    for (const auto& f : kFlags)
      if (option == f.name) {
        known = true;
        out.flags = f.clear ? out.flags & ~f.flag : out.flags | f.flag;
      }
    for (const auto& p : kPropagation)
      if (option == p.name) {
        known = true;
        out.propagation = p.flag;
      }
    if (!known) out.data += (out.data.empty() ? "" : ",") + option;
  }
  return out;
}

std::string without_password(std::string data) {
  if (const size_t at = data.find("password="); at != std::string::npos)
    data.replace(at + 9, data.find(',', at) - at - 9, "********");
  return data;
}

}  // namespace

// Replaces a host name in the "addr=" option of an NFS or CIFS mount with its first IP address. The kernel's
// network filesystems accept only a numeric "addr=", and the mount(8) helpers that resolve names are not
// used. The error message is Docker's.
static Result<> resolve_address(const std::string& type, std::string& data) {
  if (!type.starts_with("nfs") && type != "cifs") return {};
  std::string out;
  for (auto option : split(data, ',')) {
    if (option.starts_with("addr=")) {
      auto found = resolve_host(option.substr(5));
      if (!found) return fail(wrap("error resolving passed in network volume address", found.error()));
      option = "addr=" + found->front();
    }
    out += (out.empty() ? "" : ",") + option;
  }
  data = std::move(out);
  return {};
}

Result<> mount_volume_device(const std::string& device, const std::string& type, const std::string& options,
                             const std::string& target) {
  MountOptions parsed = parse_options(options);
  TRYV(resolve_address(type, parsed.data));
  TRYV(unmount_all(target));  // An earlier daemon process may have left it mounted.
  if (::mount(device.c_str(), target.c_str(), type.c_str(), parsed.flags, parsed.data.c_str()) != 0)
    return fail(
        sys_error(errno, "mount " + device + ":" + target + ", data: " + without_password(parsed.data)));
  // The kernel ignores flags such as "ro" when it creates a bind mount, so a remount applies them.
  const bool needs_remount =
      parsed.flags & MS_BIND && parsed.flags & ~static_cast<unsigned long>(MS_BIND | MS_REC);
  if ((needs_remount && ::mount("", target.c_str(), "", parsed.flags | MS_REMOUNT, nullptr) != 0) ||
      (parsed.propagation && ::mount("", target.c_str(), "", parsed.propagation, nullptr) != 0)) {
    auto error = sys_error(errno, "mount " + device + ":" + target);
    (void)unmount_all(target);  // The mount has failed, so no container uses it.
    return fail(std::move(error));
  }
  return {};
}

Result<> mount_subpath(const std::string& root, const std::string& path, const std::string& target) {
  TRY(const Fd root_fd, open_root(root));
  TRY(const Fd found, open_in_root(root_fd.get(), path, O_PATH));
  struct stat info{};
  if (::fstat(found.get(), &info) != 0) return fail(sys_error(errno, "stat", path));
  TRYV(unmount_all(target));
  // The mount point must be a directory for a directory, and a file for anything else.
  TRYV(S_ISDIR(info.st_mode) ? make_dirs(target, 0700) : write_file(target, "", 0600));
  // Mounting through the descriptor keeps a container from replacing the path with a symlink in the meantime.
  const std::string source = "/proc/self/fd/" + std::to_string(found.get());
  if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0)
    return fail(sys_error(errno, "mount", target));
  return {};
}

Result<> unmount_all(const std::string& target) {
  while (::umount2(target.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
  }
  // EINVAL means that no mount is left.
  if (errno != EINVAL && errno != ENOENT) return fail(sys_error(errno, "umount", target));
  return {};
}

}  // namespace panal
