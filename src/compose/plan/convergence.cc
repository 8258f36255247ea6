#include "compose/plan/convergence.h"

#include <algorithm>

#include "base/text.h"

namespace panal::compose {
namespace {

// Returns whether the container must be recreated. Unless the policy forces the result, that is the case if
// its image has changed or its config hash is none of those that describe the desired service.
bool is_outdated(const ProjectContainer& container, const DesiredService& desired) {
  if (desired.recreate != RecreatePolicy::kIfChanged) return desired.recreate == RecreatePolicy::kAlways;
  // Compose 2 and Compose 5 hash the same service differently. Some distributions build Compose without a
  // version number, so an unknown version may be either.
  const bool may_be_compose5 =
      parse_int(container.version.substr(0, container.version.find('.'))).value_or(5) >= 5;
  const bool is_from_earlier_release =
      std::ranges::find(desired.earlier_hashes, container.hash) != desired.earlier_hashes.end();
  const bool is_current = container.hash == desired.hash ||
                          (may_be_compose5 && container.hash == desired.compose5_hash) ||
                          is_from_earlier_release;
  return !is_current || container.image_id != desired.image_id;
}

}  // namespace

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
