#include "engine/containers/mount_resolver.h"

#include <algorithm>

#include "base/text.h"
#include "io/shares.h"

namespace panal {

static bool has_mount_at(const Container& c, const std::string& destination) {
  return std::ranges::find(c.mounts, destination, &MountPoint::destination) != c.mounts.end();
}

static void resolve_tmpfs(const Mount& mount, MountPoint& point) {
  for (const auto& option : mount.tmpfs_options)
    point.mode += (point.mode.empty() ? "" : ",") + join(option, "=");
  point.tmpfs_size_bytes = mount.tmpfs_size_bytes;
  point.tmpfs_mode = mount.tmpfs_mode;
}

// A bind mount of the read-only `view` would be read-only too, so a writable one gets the real directory.
static Mount bypass_volumes_view(Mount mount, const std::string& view, const std::string& data_root) {
  const std::string source = clean_absolute_path(mount.source);
  if (mount.read_only || view.empty() || !is_within(source, view)) return mount;
  mount.source = data_root + "/volumes" + source.substr(view.size());
  // A source in the data root needs a propagation that passes on unmounts, as its default does.
  if (mount.propagation != "rshared") mount.propagation.clear();
  return mount;
}

Task<Result<>> MountResolver::resolve(Container& c) {
  CO_TRY(auto requests, mount_requests(c));
  CO_TRYV(inherit(c, requests));
  std::erase_if(requests, [&](const MountRequest& request) {
    return request.is_implicit_volume() && has_mount_at(c, clean_absolute_path(request.mount.target));
  });
  CO_TRYV(co_await add_mounts(c, std::move(requests)));
  co_return co_await mount_read_api(read_api, host_.shares, c);
}

Task<Result<>> MountResolver::resolve_imported(Container& c) {
  CO_TRY(auto requests, imported_mount_requests(c));
  const std::vector<MountPoint> original = std::exchange(c.mounts, {});
  CO_TRYV(co_await add_mounts(c, std::move(requests)));
  for (MountPoint& point : c.mounts)
    if (const auto found = std::ranges::find(original, point.destination, &MountPoint::destination);
        found != original.end() && point.type != "tmpfs")
      point.mode = found->mode;
  co_return co_await mount_read_api(read_api, host_.shares, c);
}

Task<Result<>> MountResolver::add_mounts(Container& c, std::vector<MountRequest> requests) {
  for (const MountRequest& request : requests) {
    const Mount& mount = request.mount;
    CO_TRYV(check_mount(mount));
    MountPoint point{.type = mount.type,
                     .destination = clean_absolute_path(mount.target),
                     .mode = request.mode,
                     .propagation = mount.propagation,
                     .rw = !mount.read_only};
    if (has_mount_at(c, point.destination))
      co_return fail(Code::kInvalid, "Duplicate mount point: " + point.destination);
    // The agent confines a bind mount with a subpath, which the API does not have for this type.
    if (mount.type == "bind" && c.managed_by_swarm) point.subpath = mount.subpath;
    if (mount.type == "bind") CO_TRYV(co_await resolve_bind(request, point));
    if (mount.type == "volume") CO_TRYV(co_await resolve_volume(c, request, point));
    if (mount.type == "image") CO_TRYV(resolve_image(c, mount, point));
    if (mount.type == "tmpfs") resolve_tmpfs(mount, point);
    c.mounts.push_back(std::move(point));
  }
  co_return Result<>{};
}

// Adds the mounts of --volumes-from, except at targets that `requests` mount explicitly. For a repeated
// target, the last one wins.
Result<> MountResolver::inherit(Container& c, const std::vector<MountRequest>& requests) const {
  std::set<std::string> explicit_targets;
  for (const auto& request : requests)
    if (!request.is_implicit_volume()) explicit_targets.insert(clean_absolute_path(request.mount.target));

  for (const auto& spec : c.host.volumes_from) {
    TRY(const VolumesFrom from, parse_volumes_from(spec));
    const auto source = deps_.records.find(from.container);
    if (!source) return fail(Code::kInvalid, source.error().message);
    for (MountPoint point : (*source)->record.mounts) {
      // A tmpfs or an image mount belongs to one container, and is not inherited.
      const bool is_private = point.type == "tmpfs" || point.type == "image";
      if (is_private || explicit_targets.contains(point.destination)) continue;
      point.rw = point.rw && !from.read_only;
      // The source container is the one that fills a new volume from its image.
      point.copy_up = false;
      point.mode.clear();  // as in Docker
      std::erase_if(c.mounts,
                    [&](const MountPoint& other) { return other.destination == point.destination; });
      c.mounts.push_back(std::move(point));
    }
  }
  return {};
}

Task<Result<>> MountResolver::resolve_bind(const MountRequest& request, MountPoint& point) const {
  const Mount mount =
      bypass_volumes_view(request.mount, host_.settings.volumes_view, host_.paths.data_root());
  const bool has_recursive_read_only = host_.settings.machine.recursive_read_only;
  CO_TRY(point.propagation, bind_propagation(mount, host_.paths.data_root()));
  // -v creates a missing source directory, while --mount does so only on request.
  const bool must_exist = request.from_mount_api && !mount.create_mountpoint;
  const auto ensure_source = [mount, must_exist](HostFiles& files, const std::string& source) -> Result<> {
    if (files.exists(source)) return {};
    if (must_exist) return fail(invalid_mount_error(mount, "bind source path does not exist: " + source));
    return files.make_dirs(source, 0755);
  };
  if (!request.is_imported) CO_TRYV(co_await host_.shares.access(UserPath(mount.source), ensure_source));
  if (mount.ro_force_recursive && !has_recursive_read_only)
    co_return fail(Code::kInvalid, "recursive read-only mounts require Linux 5.12 or later");
  point.source = mount.source;
  point.recursive = !mount.non_recursive;
  if (!mount.read_only || mount.ro_non_recursive || !has_recursive_read_only) co_return Result<>{};

  // crun 1.8 supports recursive read-only mounts only for directories.
  const auto is_directory = [](HostFiles& files, const std::string& path) -> Result<bool> {
    return files.is_directory(path);
  };
  const UserPath mounted(point.subpath.empty() ? mount.source : mount.source + "/" + point.subpath);
  CO_TRY(point.ro_recursive, co_await host_.shares.access(mounted, is_directory));
  co_return Result<>{};
}

Task<Result<>> MountResolver::resolve_volume(const Container& c, const MountRequest& request,
                                             MountPoint& point) {
  const Mount& mount = request.mount;
  // --volume-driver applies to -v and to the image's volumes, but not to --mount.
  const bool uses_default_driver = mount.driver_name.empty() && !request.from_mount_api;
  const std::string& driver = uses_default_driver ? c.host.volume_driver : mount.driver_name;
  bool created = false;
  CO_TRY(const Volume* volume, co_await deps_.volumes.ensure(mount.source, driver, mount.volume_labels,
                                                             mount.driver_options, created, c.id));
  point.name = volume->name;
  point.source = volume->mountpoint;
  point.driver = volume->driver;
  point.subpath = mount.subpath;
  point.copy_up = !mount.no_copy;
  // The mode has no effect. Inspect shows it as Docker does.
  if (point.mode.empty() && !request.is_implicit_volume()) point.mode = "z";
  co_return Result<>{};
}

Result<> MountResolver::resolve_image(const Container& c, const Mount& mount, MountPoint& point) const {
  const auto image = deps_.images.find(mount.source);
  // This is not reported as kNotFound, which would make the CLI pull the container's image.
  if (!image) return fail(invalid_mount_error(mount, image.error().message));
  point.name = mount.source;
  point.image_id = (*image)->id;
  point.layers = (*image)->chain_ids;
  point.subpath = mount.image_subpath;
  // Each image mount gets an overlay of its own, named after the position that the mount is about to get.
  point.source = host_.paths.dir(c) + "/image-" + std::to_string(c.mounts.size()) + "/merged";
  return {};
}

Task<void> MountResolver::roll_back(const Container& c) {
  std::vector<std::string> created;
  for (const auto& [name, volume] : deps_.volumes.all())
    if (volume.owner_container == c.id) created.push_back(name);
  for (const auto& name : created)
    // If this fails, the daemon removes the orphaned volume at its next start.
    (void)co_await deps_.volumes.remove(name, /*force=*/true);
}

}  // namespace panal
