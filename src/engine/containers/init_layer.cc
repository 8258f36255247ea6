#include "engine/containers/init_layer.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/fd.h"

namespace panal {

namespace {

struct Attributes {
  mode_t mode = S_IFDIR | 0755;
  uid_t uid = 0;
  gid_t gid = 0;
};

struct Entry {
  std::string path;
  Attributes attributes;
};

constexpr Attributes kFile{S_IFREG | 0755};
constexpr Attributes kMtabLink{S_IFLNK | 0777};

Attributes attributes_in_image(const std::vector<std::string>& layers, const std::string& path) {
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    struct stat info{};
    if (::lstat((*layer + path).c_str(), &info) != 0) continue;
    if (!S_ISDIR(info.st_mode) && !S_ISLNK(info.st_mode)) break;
    return {info.st_mode, info.st_uid, info.st_gid};
  }
  return {};
}

// Checks every entry each time, because a crash of the machine may have left the layer incomplete.
Result<> ensure_entry(const std::string& path, const Attributes& wanted) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) == 0 && info.st_mode == wanted.mode && info.st_uid == wanted.uid &&
      info.st_gid == wanted.gid)
    return {};
  if (S_ISLNK(wanted.mode)) {
    if (::symlink("/proc/mounts", path.c_str()) != 0 && errno != EEXIST)
      return fail(sys_error(errno, "symlink", path));
  } else {
    TRYV(S_ISDIR(wanted.mode) ? make_dirs(path) : write_file(path, ""));
  }
  if (::lchown(path.c_str(), wanted.uid, wanted.gid) != 0) return fail(sys_error(errno, "chown", path));
  if (!S_ISLNK(wanted.mode) && ::chmod(path.c_str(), wanted.mode & 07777) != 0)
    return fail(sys_error(errno, "chmod", path));
  return {};
}

// Without an init layer, the runtime created these mount points in the writable layer. They would now count
// as changes of the init layer's files.
void remove_old_mount_points(const std::string& upper) {
  struct stat info{};
  if (::lstat((upper + "/etc").c_str(), &info) != 0 || !S_ISDIR(info.st_mode)) return;
  for (const char* name : {"/etc/hostname", "/etc/hosts", "/etc/resolv.conf"}) {
    const std::string path = upper + name;
    if (::lstat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode) && info.st_size == 0)
      ::unlink(path.c_str());
  }
}

}  // namespace

Result<> link_init_layer(const std::string& store, const std::vector<std::string>& image_layers,
                         const std::string& rootfs) {
  const std::vector<Entry> children = {
      {"/dev/console", kFile}, {"/dev/pts", {}},         {"/dev/shm", {}},           {"/etc/hostname", kFile},
      {"/etc/hosts", kFile},   {"/etc/mtab", kMtabLink}, {"/etc/resolv.conf", kFile}};
  std::vector<Entry> entries = {{"", {}}, {"/.dockerenv", kFile}};
  std::string name;
  for (const std::string directory : {"/dev", "/etc", "/proc", "/sys"}) {
    const Attributes found = attributes_in_image(image_layers, directory);
    name += fmt::format("{}{:o}.{}.{}", name.empty() ? "" : "-", found.mode, found.uid, found.gid);
    if (S_ISLNK(found.mode)) continue;  // a directory would hide everything that the link leads to
    entries.push_back({directory, found});
    for (const Entry& child : children)
      if (child.path.starts_with(directory)) entries.push_back(child);
  }
  const std::string layer = store + "/" + name;
  for (const Entry& entry : entries) TRYV(ensure_entry(layer + entry.path, entry.attributes));

  // The link is relative, so that it also resolves in the ID-mapped view of the data root.
  TRYV(make_dirs(rootfs, 0755));
  const std::string link = init_layer_link(rootfs);
  const std::string target = std::filesystem::path(layer).lexically_relative(rootfs);
  if (::symlink(target.c_str(), link.c_str()) == 0)
    remove_old_mount_points(rootfs + "/diff");
  else if (errno != EEXIST)
    return fail(sys_error(errno, "symlink", link));
  return {};
}

}  // namespace panal
