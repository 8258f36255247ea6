#include "node/image_references.h"

#include <algorithm>

#include "image/reference.h"
#include "store/stack_revisions.h"

namespace panal {

void ImageReferences::add(const std::string& reference) {
  if (!seen_.insert(reference).second) return;
  const auto ref = parse_tagged_reference(reference);
  if (ref && !ref->digest.empty()) {
    digests_.insert(ref->digest);
    return;
  }
  // A string of hex digits is both a valid name and the prefix of an image ID, so it counts as both.
  if (ref) tags_.insert(ref->familiar());
  if (looks_like_id(reference))
    id_prefixes_.insert(reference.starts_with("sha256:") ? reference : "sha256:" + reference);
}

void ImageReferences::add(const TaskSpec& spec) {
  add(spec.container.image);
  for (const Mount& mount : spec.container.mounts)
    if (mount.type == "image") add(mount.source);
}

bool ImageReferences::matches(const ImagePeers::ImageNames& image) const {
  for (const auto& tag : image.tags)
    if (tags_.contains(tag)) return true;
  // `image.digests` includes the image's ID, so the ID prefixes are matched against it too.
  for (const auto& digest : image.digests) {
    const auto starts_digest = [&](const std::string& prefix) { return digest.starts_with(prefix); };
    if (digests_.contains(digest) || std::ranges::any_of(id_prefixes_, starts_digest)) return true;
  }
  return false;
}

ImageReferences references_in_use(const Store& store, const std::set<std::string>* among) {
  ImageReferences references;
  for (const auto& [id, service] : store.services) {
    references.add(service.spec.task);
    if (service.previous) references.add(service.previous->task);
  }
  for (const RecordedSpec* recorded : specs_with_images(store)) references.add(recorded->spec.task);
  for (const std::string& id : home_images_in_use(store, among)) references.add(id);
  for (const auto& [id, task] : store.tasks)
    if (!is_terminal(task.status.state)) references.add(task.spec);
  return references;
}

}  // namespace panal
