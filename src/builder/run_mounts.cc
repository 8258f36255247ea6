#include "builder/run_mounts.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/path.h"

namespace panal {

void RunMounts::add_host_path(const std::string& source, const std::string& target, bool read_only) {
  Mount& mount = mounts_.emplace_back();
  mount.type = "bind";
  mount.source = source;
  mount.target = target;
  mount.read_only = read_only;
}

// Exposes `path` of `root` at a new host path. Symlinks in `path` cannot leave `root`.
Result<std::string> RunMounts::bind_inside(const std::string& root, const std::string& path) {
  std::string bind = deps_.workspace.new_path("bind");
  TRYV(layers_.bind_in_root(root, path, bind));
  binds_.push_back(bind);
  return bind;
}

Task<Result<>> RunMounts::add_bind(const RunMount& mount) {
  CO_TRY(const StepSource source, co_await stage_.resolve_source(mount.from));
  const std::string path = mount.source.empty() ? "/" : mount.source;
  std::string root = source.directory ? source.directory->root : "";
  if (!source.directory) {
    CO_TRY(const std::string dir,
           co_await deps_.workspace.mount_image(source.image_id, LayerStore::IdMapping::kMapped));
    roots_.push_back(dir);
    root = BuildWorkspace::rootfs_of(dir);
  }

  // Only the mounted files affect the cache key. The ID of an image stands for all of its files.
  std::string content = source.image_id;
  if (source.directory || path != "/") {
    CopyRequest request;
    // The files are hashed as if they were copied. The owners count only if they come from an image.
    request.trees.push_back({root, {}, !source.directory});
    request.sources.push_back({0, path, false});
    request.destination = "/";
    CO_TRY(const CopyDigest digest, co_await deps_.engine.files.copy_digest(std::move(request)));
    content = digest.digest;
  }
  cache_key_ += " bind:" + content;
  bound_content_ += " " + content;

  // With userns-remap, the container must see the files with mapped owners. An image was mounted that way
  // above.
  if (source.directory && mount.read_only) {
    root = layers_.mapped_path(root);
  } else if (source.directory) {
    // An overlay discards the command's writes.
    CO_TRY(const std::string dir, deps_.workspace.new_dir("root", 0700));
    CO_TRYV(co_await layers_.mount_directory_overlay(dir, root));
    roots_.push_back(dir);
    root = BuildWorkspace::rootfs_of(dir);
  }
  CO_TRY(const std::string bind, bind_inside(root, path));
  add_host_path(bind, stage_.absolute_path(mount.target), mount.read_only);
  co_return Result<>{};
}

static Result<> set_cache_owner(const std::string& dir, const RunMount& mount) {
  if (::chown(dir.c_str(), mount.uid, mount.gid) != 0 || ::chmod(dir.c_str(), mount.mode.value_or(0755)) != 0)
    return fail(sys_error(errno, "chown", dir));
  return {};
}

// Fills an empty cache from the image of `from`. The files appear only once the copy is complete.
Task<Result<>> RunMounts::seed_cache(const RunMount& mount, std::string cache_dir) {
  CO_TRY(const StepSource source, co_await stage_.resolve_source(mount.from));
  if (source.directory)
    co_return fail(Code::kInvalid,
                   "build context " + mount.from + " is a directory, but an image is required");
  CO_TRY(const std::string dir, co_await deps_.workspace.mount_image(source.image_id));
  roots_.push_back(dir);

  CO_TRY(const std::string seed_dir, deps_.workspace.new_dir("cache", 0755));
  const std::string path = mount.source.empty() ? "/" : mount.source;
  CO_TRYV(co_await layers_.copy_up(BuildWorkspace::rootfs_of(dir), path, seed_dir));
  CO_TRYV(set_cache_owner(seed_dir, mount));
  // ENOTEMPTY means that another build has seeded the cache first.
  if (::rename(seed_dir.c_str(), cache_dir.c_str()) != 0 && errno != ENOTEMPTY)
    co_return fail(sys_error(errno, "rename", cache_dir));
  co_return Result<>{};
}

// Returns the key under which CacheMounts stores the mount's directory.
std::string RunMounts::cache_directory_key(const RunMount& mount) const {
  // The ID defaults to the cleaned target. clean_path() drops the leading slash, so it is restored.
  // BUILDKIT_CACHE_MOUNT_NS separates the caches of builds that use the same ID.
  std::string id = mount.id;
  if (id.empty()) id = (mount.target.starts_with('/') ? "/" : "") + clean_path(mount.target);
  const std::string cache_namespace = deps_.arguments.provided("BUILDKIT_CACHE_MOUNT_NS").value_or("");
  if (!cache_namespace.empty()) id = cache_namespace + "/" + id;
  // The key is the first 32 hex digits of the ID's digest, after "sha256:".
  return layers_.sha256(scoped_key(deps_.request.policy.get(), id)).substr(7, 32);
}

// Acquires each cache of the instruction once, with the sharing mode of its first mount. All instructions
// acquire their caches in the order of the keys, so that two of them never wait for each other.
Task<Result<>> RunMounts::acquire_caches(const std::vector<RunMount>& mounts) {
  std::map<std::string, RunMount::Sharing> wanted;
  for (const RunMount& mount : mounts)
    if (mount.type == RunMount::Type::kCache) wanted.emplace(cache_directory_key(mount), mount.sharing);
  for (const auto& [key, sharing] : wanted) {
    CO_TRY(CacheDirectory cache, co_await deps_.cache_mounts.acquire(key, sharing, deps_.cancel));
    caches_.emplace(key, std::move(cache));
  }
  co_return Result<>{};
}

Task<Result<>> RunMounts::add_cache(const RunMount& mount) {
  const CacheDirectory& cache = caches_.at(cache_directory_key(mount));
  // Only an empty cache is initialized, with the mount's owner and mode and with the files of `from`, if set.
  const bool is_empty = list_dir_or_empty(cache.path).empty();
  if (is_empty && mount.from.empty()) CO_TRYV(set_cache_owner(cache.path, mount));
  if (is_empty && !mount.from.empty()) CO_TRYV(co_await seed_cache(mount, cache.path));

  // Without `from`, `source` selects a subdirectory of the cache.
  const bool use_subdir = mount.from.empty() && !mount.source.empty();
  // The path differs only with userns-remap, where it shows the files with the container's host IDs.
  const std::string mapped_path = layers_.mapped_path(cache.path);
  std::string host_path = cache.path;
  if (use_subdir || mapped_path != cache.path) {
    CO_TRY(host_path, bind_inside(mapped_path, use_subdir ? mount.source : "/"));
  }
  add_host_path(host_path, stage_.absolute_path(mount.target), mount.read_only);
  co_return Result<>{};
}

void RunMounts::add_tmpfs(const RunMount& mount) {
  Mount& tmpfs = mounts_.emplace_back();
  tmpfs.type = "tmpfs";
  tmpfs.target = stage_.absolute_path(mount.target);
  tmpfs.tmpfs_size_bytes = mount.size_bytes;
  tmpfs.tmpfs_mode = static_cast<int>(mount.mode.value_or(01777));
  tmpfs.tmpfs_options = {{"exec"}};  // installers run programs from /tmp
}

// Applies the uid, gid and mode of the mount to `file`. `mode` is the default. `dir` is a tmpfs owned by the
// container's root user, so its owner is the offset for user namespace remapping.
static Result<> set_owner_and_mode(const std::string& file, const std::string& dir, const RunMount& mount,
                                   uint32_t mode) {
  struct stat root{};
  if (::stat(dir.c_str(), &root) != 0) return fail(sys_error(errno, "stat", dir));
  if (mount.uid > INT32_MAX || mount.gid > INT32_MAX)  // The sums below would wrap around to root.
    return fail(Code::kInvalid, "uids and gids must be in range 0-2147483647");
  if (::chown(file.c_str(), root.st_uid + mount.uid, root.st_gid + mount.gid) != 0 ||
      ::chmod(file.c_str(), mount.mode.value_or(mode)) != 0)
    return fail(sys_error(errno, "chown", file));
  return {};
}

// Serves the client's agent on a socket in a small tmpfs. An optional mount is skipped if the client has no
// such agent. SSH_AUTH_SOCK names the first agent of the instruction.
Task<Result<>> RunMounts::add_ssh_agent(const RunMount& mount) {
  const std::string dir = deps_.workspace.new_path("agent");
  const std::string file = dir + "/agent";
  CO_TRYV(layers_.mount_shm(dir, 64 << 10, LayerStore::IdMapping::kMapped));
  tmpfs_dirs_.push_back(dir);
  const std::string id = mount.id.empty() ? "default" : mount.id;
  CO_TRY(auto listener, co_await deps_.client->forward_ssh_agent(id, file));
  if (!listener && mount.required)
    co_return fail(Code::kInvalid, "no SSH key \"" + id + "\" forwarded from the client");
  if (!listener) co_return Result<>{};
  const std::string target = mount.target.empty()
                                 ? "/run/buildkit/ssh_agent." + std::to_string(agents_.size())
                                 : stage_.absolute_path(mount.target);
  agents_.push_back(std::move(listener));
  if (agents_.size() == 1) environment_.push_back("SSH_AUTH_SOCK=" + target);
  add_host_path(file, target, /*read_only=*/false);
  co_return set_owner_and_mode(file, dir, mount, 0600);
}

Task<Result<>> RunMounts::add_secret(const RunMount& mount) {
  const std::string id = secret_id(mount);
  if (id.empty()) co_return fail(Code::kInvalid, "one of source, target required");
  CO_TRY(const auto data, co_await deps_.client->get_secret(id));
  if (!data && mount.required) co_return fail(Code::kNotFound, "secret " + id + ": not found");
  if (!data) co_return Result<>{};
  // With `env`, the secret becomes a variable, and is also a file only if the mount names a target.
  if (!mount.env.empty()) {
    if (data->contains('\0'))
      co_return fail(Code::kInvalid, "secret " + id +
                                         " contains a NUL byte, so it cannot be the value of the variable " +
                                         mount.env + "; mount it as a file");
    secret_environment_.push_back(mount.env + "=" + *data);
    if (mount.target.empty()) co_return Result<>{};
  }
  CO_TRY(const std::string dir, deps_.workspace.new_dir("secret", 0700));
  // Each secret gets a tmpfs of its own, with 64 KiB to spare, so that it never reaches the disk.
  CO_TRYV(layers_.mount_shm(dir, static_cast<int64_t>(data->size()) + (64 << 10),
                            LayerStore::IdMapping::kMapped));
  tmpfs_dirs_.push_back(dir);
  const std::string file = dir + "/secret";
  CO_TRYV(write_file(file, *data));
  CO_TRYV(set_owner_and_mode(file, dir, mount, 0400));
  const std::string target = mount.target.empty() ? "/run/secrets/" + id.substr(id.rfind('/') + 1)
                                                  : stage_.absolute_path(mount.target);
  add_host_path(file, target, /*read_only=*/true);
  co_return Result<>{};
}

// Handles a secret or SSH mount in a classic build, which can provide neither. An optional mount is skipped,
// and a required one is an error.
static Result<> skip_client_mount(const RunMount& mount) {
  if (!mount.required) return {};
  if (mount.type == RunMount::Type::kSsh)
    return fail(
        Code::kUnsupported,
        "no SSH key \"" + (mount.id.empty() ? "default" : mount.id) +
            "\" forwarded from the client: the classic builder does not support SSH mounts; use BuildKit");
  return fail(Code::kUnsupported,
              "secret " + (mount.id.empty() ? mount.target : mount.id) +
                  ": not found: the classic builder does not support secrets; use BuildKit");
}

Task<Result<>> RunMounts::add(RunMount mount) {
  using Type = RunMount::Type;
  const bool comes_from_client = mount.type == Type::kSecret || mount.type == Type::kSsh;
  if (comes_from_client && !deps_.client) co_return skip_client_mount(mount);
  if (!comes_from_client && stage_.absolute_path(mount.target) == "/")
    co_return fail(Code::kInvalid, "invalid mount target \"/\"");

  switch (mount.type) {
    case Type::kBind:
      co_return co_await add_bind(mount);
    case Type::kCache:
      co_return co_await add_cache(mount);
    case Type::kSecret:
      co_return co_await add_secret(mount);
    case Type::kSsh:
      co_return co_await add_ssh_agent(mount);
    case Type::kTmpfs:
      add_tmpfs(mount);
  }
  co_return Result<>{};
}

Task<Result<>> RunMounts::prepare(const Instruction& instruction) {
  const ExpandValue expand = [this](const std::string& word) { return stage_.expand(word); };
  std::vector<RunMount> mounts;
  std::vector<std::string> expanded_flags;
  for (const auto& [flag, value] : instruction.flags) {
    if (flag != "mount") continue;
    // The cache key gets the whole flag expanded. The parser expands each option separately, so that a comma
    // in a variable's value does not split the option.
    CO_TRY(expanded_flags.emplace_back(), expand(value));
    CO_TRY(mounts.emplace_back(), parse_run_mount(value, expand));
  }
  CO_TRYV(co_await acquire_caches(mounts));
  for (size_t i = 0; i < mounts.size(); ++i) {
    cache_key_ += " " + expanded_flags[i];
    CO_TRYV(co_await add(std::move(mounts[i])));
    // As in BuildKit, a mount replaces an earlier one with the same target.
    if (mounts_.empty()) continue;
    const auto replaced = std::ranges::find(mounts_, mounts_.back().target, &Mount::target);
    if (&*replaced != &mounts_.back()) mounts_.erase(replaced);
  }
  co_return Result<>{};
}

Result<> RunMounts::add_script(const std::string& content, const std::string& target) {
  const std::string file = deps_.workspace.new_path("script");
  TRYV(write_file(file, content, 0755));
  // The umask may have reduced the mode.
  if (::chmod(file.c_str(), 0755) != 0) return fail(sys_error(errno, "chmod", file));
  add_host_path(file, target, /*read_only=*/true);
  return {};
}

Task<void> RunMounts::release() {
  for (const auto& [key, cache] : caches_) deps_.cache_mounts.release(cache.name);
  // BuildWorkspace::remove() tries again if an unmount fails.
  for (const auto& bind : binds_) (void)layers_.unmount(bind);
  for (const auto& agent : agents_) co_await agent->shutdown();
  for (const auto& dir : tmpfs_dirs_) layers_.detach_mounts(dir);
  for (const auto& root : roots_) deps_.workspace.unmount_image(root);
}

}  // namespace panal
