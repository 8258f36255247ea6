#include "agent/task_confinement.h"

#include "base/path.h"
#include "model/cluster_volume.h"
#include "model/stack.h"

namespace panal {

static Result<> check_volume_owner(const Volume& volume, const std::string& stack) {
  // The managers know a cluster volume, and have decided on it.
  if (volume.driver == kClusterVolumeDriver) return {};
  const std::string prefix = "access denied: on this node, the volume " + volume.name;
  if (volume.driver != "local" || !volume.options.empty())
    return fail(Code::kForbidden, prefix + " has a driver or driver_opts; only the role admin permits it");
  const std::string* owner = find_owner_label(volume.labels);
  if (owner && *owner != stack) return fail(Code::kForbidden, prefix + " belongs to another stack");
  return {};
}

Task<Result<>> confine_mounts(Volumes& volumes, const TaskSpec& spec, std::vector<Mount>& mounts) {
  // `mounts` has the mounts of the spec in the same order, with their templates expanded.
  for (size_t i = 0; i < spec.container.mounts.size(); ++i) {
    Mount& mount = mounts[i];
    if (mount.type == "bind") mount.subpath.clear();
    const auto limit = spec.confinement.by_target.find(spec.container.mounts[i].target);
    if (limit == spec.confinement.by_target.end()) continue;

    if (mount.type == "volume") {
      CO_TRYV(co_await volumes.discover(mount.source));
      if (const auto volume = volumes.find(mount.source))
        CO_TRYV(check_volume_owner(**volume, limit->second));
      continue;
    }
    const std::string source = clean_absolute_path(mount.source);
    if (!is_within(source, limit->second))
      co_return fail(Code::kForbidden, "access denied: " + source + " is outside " + limit->second);
    mount.subpath = source.substr(std::min(source.size(), limit->second.size() + 1));
    mount.source = limit->second;
  }
  co_return Result<>{};
}

}  // namespace panal
