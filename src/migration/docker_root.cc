#include "migration/docker_root.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>

#include "base/path.h"
#include "base/text.h"
#include "migration/files.h"

namespace panal::migration {

namespace {

// Both members are alternatives of shell patterns. In `entries`, "/id" stands for a generated name.
struct DockerDirectory {
  const char* path;
  const char* entries;
};

constexpr auto kDockerDirectories = std::to_array<DockerDirectory>({
    {"", "engine-id|nuke-graph-directory.sh|runtimes|runtimes-old|tmp-old"},
    {"/before-panal|/trust", ""},
    {"/btrfs|/vfs|/zfs", "backingFsBlockDev|dir|graph|quotas|subvolumes"},
    {"/buildkit", "*.db|*.db.*.bak|cachemounts|containerd-*|content|executor|net|workerid"},
    {"/containerd", "daemon"},
    {"/containers|/before-panal/containers", "/id"},
    {"/image|/rootfs", "btrfs|fuse-overlayfs|identity-cache.db|native|overlay2|overlayfs|vfs|zfs"},
    {"/network", "files"},
    {"/overlay2|/fuse-overlayfs", "/id|/id-init|/id-removing|backingFsBlockDev|l"},
    {"/plugins", "/id|storage|tmp"},
    {"/swarm", "certificates|docker-state.json|raft|state.json|worker"},
    {"/tmp", "GetImageBlob*|buildkit*|containerd-mount*|docker-*[0-9]|moby-detect-rro*"},
    {"/volumes|/before-panal/volumes", "backingFsBlockDev|metadata.db"},
    {"/volumes/*|/before-panal/volumes/*", "_data|_data.before-panal|opts.json"},
});

bool matches_any(std::string_view patterns, const std::string& text) {
  return std::ranges::any_of(split(patterns, '|'), [&text](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), text.c_str(), FNM_PATHNAME) == 0;
  });
}

// BuildKit's layers have 25 digits in base 36.
std::string mask_generated_id(const std::string& name, const std::string& directory) {
  const std::string id = name.substr(0, name.find('-'));
  const bool is_build_layer =
      directory.contains("overlay") && id.size() == 25 &&
      id.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == std::string::npos;
  return is_build_layer || is_container_directory(id) ? "/id" + name.substr(id.size()) : name;
}

Result<bool> is_dockers_entry(const DockerRoot& root, const DockerDirectory& known,
                              const std::string& directory, const std::string& name) {
  const std::string path = root.path + directory + "/" + name;
  if (!matches_any(known.entries, mask_generated_id(name, directory)) ||
      std::ranges::any_of(root.used_paths,
                          [&path](const std::string& used) { return is_within(used, path); }))
    return false;
  if (!name.starts_with("_data") || root.volumes.contains(directory.substr(directory.rfind('/') + 1)))
    return true;
  TRY(const bool is_filled, has_data(path));
  return !is_filled;
}

Result<> classify_entries(const DockerRoot& root, const DockerDirectory& known, const std::string& directory,
                          DockerFiles& files) {
  TRY(const auto names, read_names(root.path + directory));
  for (const std::string& name : names) {
    const std::string relative = directory + "/" + name, path = root.path + relative;
    if (!root.panal_root.empty() && is_same_inode(path, root.panal_root + relative)) continue;
    const auto* child = std::ranges::find_if(
        kDockerDirectories,
        [&relative](const DockerDirectory& candidate) { return matches_any(candidate.path, relative); });
    if (child != kDockerDirectories.end() && is_real_directory(path)) {
      TRYV(classify_entries(root, *child, relative, files));
      if (!root.used_paths.contains(path)) files.directories.push_back(path);
      continue;
    }
    TRY(const bool is_own, is_dockers_entry(root, known, directory, name));
    (is_own ? files.own : files.foreign).push_back(path);
  }
  return {};
}

}  // namespace

bool is_container_directory(const std::string& name) {
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

Result<DockerFiles> classify_docker_files(const DockerRoot& root) {
  DockerFiles files;
  TRYV(classify_entries(root, kDockerDirectories[0], "", files));
  return files;
}

}  // namespace panal::migration
