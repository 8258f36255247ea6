#include "compose/plan/convergence.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

// Whether a secret or config comes from another source than the host path `desired`, which is empty for an
// injected file. A daemon may report a translated path, and the project may have been reached through a
// symlink, so only a path in the project or next to the desired one is known to be another file.
bool has_other_file_source(const ProjectContainer& container, const std::string& path,
                           const std::string& desired, const std::string& project_dir) {
  const auto mount = container.mounts.find(path);
  if (mount == container.mounts.end()) return !desired.empty();
  if (desired.empty()) return true;
  const std::string actual = clean_absolute_path(mount->second);
  return actual != desired && (is_within(actual, project_dir) || parent_dir(actual) == parent_dir(desired));
}

bool has_other_mounted_images(const ProjectContainer& container, const MountedImages& images) {
  if (images.empty()) return false;  // A committed image can pass the label on.
  if (!container.mounted_images.empty()) return container.mounted_images != mounted_images_label(images);
  // Without the label, only an image that is younger than the container is known to be another one.
  return std::ranges::any_of(
      images, [&](const auto& entry) { return entry.second.created > container.created + 1s; });
}

bool has_other_attachments(const ProjectContainer& container, const Attachments& desired) {
  if (has_other_mounted_images(container, desired.images)) return true;
  // A container that has never run is not judged by lists that are both empty: they may not be filled in yet.
  if (container.state == "created" && container.networks.empty() && container.mounts.empty()) return false;
  for (const std::set<std::string>& names : desired.networks) {
    const auto is_desired = [&](const std::string& name) { return names.contains(name); };
    if (std::ranges::none_of(container.networks, is_desired)) return true;
  }
  for (const auto& [path, name] : desired.volumes) {
    const auto mount = container.mounts.find(path);
    if (mount == container.mounts.end() || mount->second != name) return true;
  }
  for (const auto& [path, source] : desired.files)
    if (has_other_file_source(container, path, source, desired.project_dir)) return true;
  return false;
}

// Returns whether the container must be recreated. Unless the policy forces the result, that is the case if
// its config hash is none of those that describe the desired service, or if something that the hash does not
// cover has changed.
bool is_outdated(const ProjectContainer& container, const DesiredService& desired) {
  if (desired.recreate != RecreatePolicy::kIfChanged) return desired.recreate == RecreatePolicy::kAlways;
  // Compose 2 and Compose 5 hash the same service differently. Some distributions build Compose without a
  // version number, so an unknown version may be either.
  const auto major = parse_int(container.version.substr(0, container.version.find('.')));
  const bool is_from_earlier_release =
      std::ranges::find(desired.earlier_hashes, container.hash) != desired.earlier_hashes.end();
  const bool has_compose2_hash = container.hash == desired.hash || is_from_earlier_release;
  const bool has_compose5_hash =
      container.hash == desired.own_hash || container.hash == desired.compose5_hash;
  const bool is_current =
      (major.value_or(2) < 5 && has_compose2_hash) || (major.value_or(5) >= 5 && has_compose5_hash);
  const bool has_image = container.image_id == desired.image_id ||
                         (!desired.manifest_digest.empty() && container.image_id == desired.manifest_digest);
  return !is_current || !has_image || desired.with_outdated_files.contains(container.id) ||
         has_other_attachments(container, desired.attachments);
}

}  // namespace

std::string mounted_images_label(const MountedImages& images) {
  std::vector<std::string> out;
  out.reserve(images.size());
  for (const auto& [path, image] : images) out.push_back(path + "=" + image.id);
  std::ranges::sort(out);
  return join(out, ",");
}

ContainerChanges plan_container_changes(std::vector<ProjectContainer> existing,
                                        const DesiredService& desired) {
  // Surplus containers are removed from the end, so sort those to keep first: up to date before outdated,
  // then by replica number.
  std::ranges::sort(existing, [&](const ProjectContainer& a, const ProjectContainer& b) {
    const bool a_is_outdated = is_outdated(a, desired);
    const bool b_is_outdated = is_outdated(b, desired);
    return a_is_outdated != b_is_outdated ? b_is_outdated : a.number < b.number;
  });
  ContainerChanges out;
  int highest = 0;
  for (ProjectContainer& container : existing) {
    highest = std::max(highest, container.number);
    const bool is_surplus = std::ssize(out.keep) + std::ssize(out.recreate) >= desired.count;
    auto& list = is_surplus ? out.remove : is_outdated(container, desired) ? out.recreate : out.keep;
    list.push_back(std::move(container));
  }
  const int missing = desired.count - static_cast<int>(out.keep.size() + out.recreate.size());
  for (int i = 1; i <= missing; ++i) out.create.push_back(highest + i);
  return out;
}

}  // namespace panal::compose
