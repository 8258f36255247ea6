#include "engine/containers/init_layer.h"

#include <fmt/format.h>

#include <filesystem>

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

constexpr auto kNoFollow = HostFiles::Symlink::kNoFollow;

// Returns the mode and owner of the directory or symlink at `path` in the topmost layer that has the path. If
// it is missing or is another kind of file, the result is the default directory.
Attributes attributes_in_image(HostFiles& files, const std::vector<std::string>& layers,
                               const std::string& path) {
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    const auto info = files.stat(*layer + path, kNoFollow);
    if (!info) continue;
    if (!info->is_directory() && !info->is_symlink()) break;
    return {info->mode, info->uid, info->gid};
  }
  return {};
}

// Creates a directory, empty file or symlink of the init layer, or repairs its mode and owner. It runs for
// every entry each time, because a power loss may have left the layer incomplete.
Result<> ensure_entry(HostFiles& files, const std::string& path, const Attributes& wanted) {
  const auto info = files.stat(path, kNoFollow);
  if (info && info->mode == wanted.mode && info->uid == wanted.uid && info->gid == wanted.gid) return {};
  if (S_ISLNK(wanted.mode)) {
    // The only symlink in the layer is /etc/mtab.
    if (!info) TRYV(files.symlink("/proc/mounts", path));
    return files.chown(path, wanted.uid, wanted.gid, kNoFollow);
  }
  TRYV(S_ISDIR(wanted.mode) ? files.make_dirs(path) : files.write_file(path, ""));
  TRYV(files.chown(path, wanted.uid, wanted.gid, kNoFollow));
  return files.chmod(path, wanted.mode & 07777);
}

// Deletes the empty mount points in /etc from the writable layer `upper`. The runtime created them there
// while the container had no init layer, and they would now count as changes of the init layer's files.
void remove_old_mount_points(HostFiles& files, const std::string& upper) {
  if (const auto etc = files.stat(upper + "/etc", kNoFollow); !etc || !etc->is_directory()) return;
  for (const char* name : {"/etc/hostname", "/etc/hosts", "/etc/resolv.conf"})
    if (const auto info = files.stat(upper + name, kNoFollow);
        info && info->is_regular() && info->size_bytes == 0)
      (void)files.remove_file(upper + name);  // at worst, `docker diff` lists it
}

}  // namespace

Result<> link_init_layer(HostFiles& files, const std::string& store,
                         const std::vector<std::string>& image_layers, const std::string& rootfs) {
  const std::vector<Entry> children = {
      {"/dev/console", kFile}, {"/dev/pts", {}},         {"/dev/shm", {}},           {"/etc/hostname", kFile},
      {"/etc/hosts", kFile},   {"/etc/mtab", kMtabLink}, {"/etc/resolv.conf", kFile}};
  std::vector<Entry> entries = {{"", {}}, {"/.dockerenv", kFile}};
  std::string name;
  for (const std::string directory : {"/dev", "/etc", "/proc", "/sys"}) {
    Attributes found = attributes_in_image(files, image_layers, directory);
    if (S_ISLNK(found.mode) && directory != "/etc") found = {};
    // The layer is named after these modes and owners, so images that agree on them share it.
    name += fmt::format("{}{:o}.{}.{}", name.empty() ? "" : "-", found.mode, found.uid, found.gid);
    if (S_ISLNK(found.mode)) continue;  // a directory would hide everything that the link leads to
    entries.push_back({directory, found});
    for (const Entry& child : children)
      if (child.path.starts_with(directory)) entries.push_back(child);
  }
  const std::string layer = store + "/" + name;
  for (const Entry& entry : entries) TRYV(ensure_entry(files, layer + entry.path, entry.attributes));

  // The link is relative, so that it also resolves in the ID-mapped view of the data root.
  TRYV(files.make_dirs(rootfs, 0755));
  const std::string link = init_layer_link(rootfs);
  const std::string target = std::filesystem::path(layer).lexically_relative(rootfs);
  // kConflict means that an earlier start has created the link.
  const auto linked = files.symlink(target, link);
  if (linked) remove_old_mount_points(files, rootfs + "/diff");
  return linked || linked.error().code == Code::kConflict ? Result<>{} : linked;
}

}  // namespace panal
