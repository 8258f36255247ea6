#include "cli/compose/operations/file_sync.h"

#include <sys/stat.h>

#include <algorithm>
#include <deque>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/files/tar.h"
#include "client/volumes.h"

namespace panal::compose {
namespace {

constexpr size_t kMaxSyncedFileBytes = 1 << 30;
constexpr size_t kMaxPathsPerDeletion = 256;  // keeps the command line below the kernel's limit

// Whether the local `path` is `directory` or is below it, by whichever links or mounts the two are reached.
bool is_local_path_within(const std::string& path, const std::string& directory) {
  std::error_code error;
  std::filesystem::path ancestor = std::filesystem::weakly_canonical(path, error);
  for (; ancestor.has_relative_path(); ancestor = ancestor.parent_path())
    if (std::filesystem::equivalent(ancestor, directory, error)) return true;
  return is_within(path, directory);
}

// Looks up directories in a container, each at most once.
class ContainerDirectories {
 public:
  struct Location {
    std::string path;    // without symbolic links
    bool exists = true;  // as a directory or a link
  };

  ContainerDirectories(const Context& ctx, std::string id) : ctx_(ctx), id_(std::move(id)) {}

  Result<Location> find(const std::string& path) {
    if (path == "/") return Location{path};
    if (const auto known = known_.find(path); known != known_.end()) return known->second;
    TRY(Location out, find_entry(path));
    if (out.exists) {
      const auto found = ctx_.client.containers().stat_path(id_, out.path);
      if (!found && found.error().code != Code::kNotFound) return fail(found.error());
      out.exists = found && (found->is_directory || found->is_symlink);
      // The daemon reports the absolute path at the end of a chain of links.
      if (found && found->is_symlink) out.path = clean_absolute_path(found->link_target);
    }
    return known_[path] = out;
  }

  // Resolves only the parent of `path`, as a write or a deletion does. `exists` refers to that parent.
  Result<Location> find_entry(const std::string& path) {
    const size_t slash = path.rfind('/');
    TRY(Location out, find(clean_absolute_path(path.substr(0, slash))));
    out.path = clean_absolute_path(out.path + path.substr(slash));
    return out;
  }

 private:
  const Context& ctx_;
  std::string id_;
  std::map<std::string, Location> known_;
};

struct SyncMount {
  std::string destination;  // without symbolic links
  std::string source;
  bool is_protected = false;
};

// Returns the host path of a bind mount, or of a local volume with the option `o=bind`. It is empty for any
// other mount.
Result<std::string> bound_host_path(const Context& ctx, const client::ContainerMount& mount) {
  if (mount.name.empty()) return mount.source;
  if (mount.driver != "local") return "";
  TRY(const Json volume, ctx.client.volumes().inspect_raw(mount.name));
  const std::vector<std::string> options = split(string_at(volume, {"Options", "o"}), ',');
  const bool is_bind = std::ranges::count(options, "bind") + std::ranges::count(options, "rbind") > 0;
  return is_bind ? string_at(volume, {"Options", "device"}) : "";
}

// Returns the container's bind mounts and volumes, the deepest first.
Result<std::vector<SyncMount>> list_sync_mounts(const Context& ctx, const WatchRule& rule,
                                                const std::string& id, ContainerDirectories& directories) {
  TRY(const client::ContainerDetails details, ctx.client.containers().inspect(id));
  TRY(const auto target, directories.find(rule.target_of("")));
  const std::string watched = rule.source_of("");
  std::vector<SyncMount> out;
  for (const client::ContainerMount& mount : details.mounts) {
    // A copy may reach the files that a tmpfs hides.
    if (mount.name.empty() && mount.source.empty()) continue;
    TRY(const auto destination, directories.find(clean_absolute_path(mount.destination)));
    TRY(const std::string source, bound_host_path(ctx, mount));
    const bool is_protected =
        !source.empty() && (!is_within(target.path, destination.path) ||
                            is_local_path_within(source, watched) || is_local_path_within(watched, source));
    out.push_back({destination.path, source, is_protected});
  }
  std::ranges::sort(out, std::greater(), &SyncMount::destination);
  return out;
}

// Returns the protected mounts whose files would change if `path` in the container were replaced or deleted.
std::vector<SyncMount> protected_mounts_at(const std::vector<SyncMount>& mounts, const std::string& path) {
  std::vector<SyncMount> out;
  for (const SyncMount& mount : mounts) {
    const bool contains_path = is_within(path, mount.destination);
    if (mount.is_protected && (contains_path || is_within(mount.destination, path))) out.push_back(mount);
    if (contains_path) break;  // It hides the mounts above it.
  }
  return out;
}

// Deletes and copies the files of one rule in one container.
class ContainerSync {
 public:
  ContainerSync(const Context& ctx, const WatchRule& rule, const ProjectContainer& container,
                const std::vector<SyncMount>& mounts)
      : ctx_(ctx), rule_(rule), container_(container), mounts_(mounts) {}

  // Both functions add the paths that they have changed to `applied`.
  Result<> remove(const std::set<std::string>& paths, std::set<std::string>& applied) const {
    ContainerDirectories directories(ctx_, container_.id);
    std::vector<std::string> targets;
    std::set<std::string> removed;
    for (const std::string& path : paths) {
      // A removed directory takes its files with it.
      const size_t slash = path.rfind('/');
      if (slash == path.npos || !removed.contains(path.substr(0, slash))) {
        TRY(const auto target, directories.find_entry(rule_.target_of(path)));
        if (!target.exists || !protected_mounts_at(mounts_, target.path).empty()) continue;
        targets.push_back(target.path);
      }
      removed.insert(path);
    }
    for (size_t begin = 0; begin < targets.size(); begin += kMaxPathsPerDeletion) {
      JsonArray command{"rm", "-rf", "--"};
      for (size_t i = begin; i < std::min(targets.size(), begin + kMaxPathsPerDeletion); ++i)
        command.emplace_back(targets[i]);
      TRY(const int code, run_in_container(ctx_, container_, {{"User", "0"}, {"Cmd", std::move(command)}}));
      if (code != 0) return fail(Code::kInternal, "failed to delete files in container " + container_.name);
    }
    applied.merge(removed);
    return {};
  }

  Result<> copy(const std::set<std::string>& paths, std::set<std::string>& applied) const {
    ContainerDirectories directories(ctx_, container_.id);
    std::vector<cli::TarFile> files;
    std::deque<std::string> contents;
    for (const std::string& path : with_parents(paths)) {
      const std::string source = rule_.source_of(path);
      struct stat info{};
      // The next scan reports a file that has vanished.
      if ((path.empty() ? ::stat(source.c_str(), &info) : ::lstat(source.c_str(), &info)) != 0) continue;
      const bool is_directory = S_ISDIR(info.st_mode);
      TRY(const auto target, is_directory ? directories.find(rule_.target_of(path))
                                          : directories.find_entry(rule_.target_of(path)));
      // An existing directory keeps its owner and mode.
      if ((is_directory && target.exists) || !protected_mounts_at(mounts_, target.path).empty()) continue;
      cli::TarFile file{.name = target.path.substr(1),
                        .content = {},
                        .mode = info.st_mode & 0777,
                        .uid = info.st_uid,
                        .gid = info.st_gid,
                        .mtime = info.st_mtim.tv_sec,
                        .is_directory = is_directory};
      if (S_ISLNK(info.st_mode)) {
        std::error_code error;
        file.link_target = std::filesystem::read_symlink(source, error);
        if (error) continue;
      } else if (!is_directory) {
        Result<std::string> content = panal::read_file(source, kMaxSyncedFileBytes);
        if (!content && content.error().code == Code::kNotFound) continue;
        TRY(contents.emplace_back(), std::move(content));
        file.content = contents.back();
      }
      files.push_back(std::move(file));
      if (paths.contains(path)) applied.insert(path);
    }
    if (files.empty()) return {};
    TRY(const std::string archive, cli::make_tar(files));
    return ctx_.client.containers().put_archive(container_.id, archive, client::ArchiveOwner::kContainerUser);
  }

 private:
  // The daemon would create a missing parent directory for root.
  static std::set<std::string> with_parents(const std::set<std::string>& paths) {
    std::set<std::string> out = paths;
    for (const std::string& path : paths) {
      out.insert("");
      for (size_t slash = path.find('/'); slash != path.npos; slash = path.find('/', slash + 1))
        out.insert(path.substr(0, slash));
    }
    return out;
  }

  const Context& ctx_;
  const WatchRule& rule_;
  const ProjectContainer& container_;
  const std::vector<SyncMount>& mounts_;
};

}  // namespace

Result<size_t> FileSync::apply(const ProjectContainer& container, const FileChanges& changes) {
  ContainerDirectories directories(ctx_, container.id);
  TRY(const std::vector<SyncMount> mounts, list_sync_mounts(ctx_, rule_, container.id, directories));
  TRY(const auto target, directories.find(rule_.target_of("")));
  for (const SyncMount& mount : protected_mounts_at(mounts, target.path)) {
    if (reported_mounts_.insert(mount.destination).second)
      warn(rule_.service() + ": no files are synced to " + mount.destination +
           ", because it is a bind mount of " + mount.source);
  }
  const ContainerSync sync(ctx_, rule_, container, mounts);
  std::set<std::string> applied;
  Result<> removed;
  if (container.is_running())
    removed = sync.remove(changes.removed, applied);
  else if (!changes.removed.empty())
    postponed_[container.id].insert(changes.removed.begin(), changes.removed.end());
  // An image without `rm` still gets the other changes.
  if (!removed) warn(rule_.service() + ": " + removed.error().message);
  TRYV(sync.copy(changes.updated, applied));
  return applied.size();
}

Result<> FileSync::apply_postponed_deletions(const std::vector<ProjectContainer>& containers) {
  for (auto& [id, paths] : std::exchange(postponed_, {})) {
    const auto container = std::ranges::find(containers, id, &ProjectContainer::id);
    std::erase_if(paths, [&](const std::string& path) { return rule_.has_file(path); });
    if (container == containers.end() || paths.empty()) continue;
    if (container->is_running()) {
      TRYV(apply(*container, {.removed = std::move(paths)}));
    } else {
      postponed_[id] = std::move(paths);
    }
  }
  return {};
}

}  // namespace panal::compose
