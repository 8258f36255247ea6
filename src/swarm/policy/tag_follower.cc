#include "swarm/policy/tag_follower.h"

#include "image/reference.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/image_platforms.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/rehearsal.h"

namespace panal {

static std::optional<FollowTagPolicy> follow_policy(const Service& service) {
  const auto policies = parse_policies(service.spec);
  return policies ? policies->follow_tag : std::nullopt;
}

static bool is_window_open(const FollowTagPolicy& policy, WallTime now) {
  if (!policy.window_start) return true;
  // The window is open if it has started within the last `window_length`.
  const auto opened = policy.window_start->next(now - policy.window_length);
  return opened && *opened <= now;
}

struct TaggedImage {
  ImageRef ref;
  std::string digest;  // empty if the service does not pin one
  std::string name;    // the reference without the digest
};
// Splits the service's image into its tagged name and its pinned digest. Returns nullopt if it has no tag.
static std::optional<TaggedImage> tagged_image_of(const Service& service) {
  auto ref = parse_tagged_reference(service.spec.task.container.image);
  if (!ref || ref->tag.empty()) return std::nullopt;
  TaggedImage out{*ref, ref->digest, {}};
  out.ref.digest.clear();
  out.name = out.ref.familiar();
  return out;
}

// Whether the tag's `digest` is one that the service must be updated to. A digest that it has already
// followed is not, even after a rollback. A service without a pinned digest is assumed to run the first
// digest that its tag resolved to.
static bool would_update(const Service& service, const TaggedImage& image, const std::string& digest) {
  if (digest == service.followed_digest) return false;
  return image.digest.empty() ? !service.followed_digest.empty() : image.digest != digest;
}

static std::set<std::string> pinned_digests(const Store& store, const std::string& name) {
  std::set<std::string> digests;
  for (const auto& [id, service] : store.services)
    if (const auto image = tagged_image_of(service); image && image->name == name && !image->digest.empty())
      digests.insert(image->digest);
  return digests;
}

std::optional<TagFollower::LookupRequest> TagFollower::next_lookup(const Store& store, WallTime wall,
                                                                   MonoTime now) {
  if (is_rehearsal(store)) return std::nullopt;
  for (const auto& id : store.indexes.services_by_label(kFollowTagLabel)) {
    const Service& service = *store.service(id);
    const auto policy = follow_policy(service);
    const auto image = tagged_image_of(service);
    if (!policy || !image || !is_window_open(*policy, wall)) continue;
    const auto last = lookups_.find(image->name);
    if (last != lookups_.end() && now - last->second.started < policy->interval) {
      // If the result predates the service's spec, repeat the lookup without waiting for the interval.
      const auto result = results_.find(image->name);
      const bool outdated = !last->second.covers(service, image->digest) && result != results_.end();
      if (!outdated || !would_update(service, *image, result->second.image.digest)) continue;
    }
    lookups_[image->name] = {now, store.index, pinned_digests(store, image->name)};
    return LookupRequest{image->name, service.registry_auth};
  }
  return std::nullopt;
}

void TagFollower::record_result(const std::string& image, ResolvedImage resolved) {
  const auto lookup = lookups_.find(image);
  // Without a recorded lookup, the maximum index makes the result cover every service.
  results_[image] = {std::move(resolved),
                     lookup == lookups_.end() ? Lookup{{}, UINT64_MAX, {}} : lookup->second};
}

void TagFollower::finish_lookup(const std::string& image, const Result<ResolvedImage>& resolved) {
  if (resolved && lookups_.contains(image))
    record_result(image, *resolved);
  else
    results_.erase(image);
}

void TagFollower::update_services(Draft& draft) const {
  if (is_rehearsal(draft.base)) return;
  for (const auto& id : draft.base.indexes.services_by_label(kFollowTagLabel)) {
    Service service = *draft.service(id);
    const auto image = tagged_image_of(service);
    const auto found = image ? results_.find(image->name) : results_.end();
    // A service is skipped if its tag has no result yet, if it has already followed that digest, or while it
    // is being updated.
    if (found == results_.end() || found->second.image.digest == service.followed_digest ||
        has_unfinished_update(service))
      continue;
    const std::string& digest = found->second.image.digest;
    const bool needs_update = would_update(service, *image, digest);
    // The service's digest may be newer than this result, so the update waits for the next lookup.
    if (needs_update && !found->second.lookup.covers(service, image->digest)) continue;
    const auto policy = follow_policy(service);
    if (!policy || (needs_update && !is_window_open(*policy, draft.now)) || !draft.can_change(id)) continue;
    // The digest is recorded even without an update, so that only a later change of the tag is rolled out.
    service.followed_digest = digest;
    if (needs_update) {
      ServiceSpec next = service.spec;
      ImageRef ref = image->ref;
      ref.digest = digest;
      change_image(next.task, ref.familiar(), found->second.image.platforms);
      change_spec(service, std::move(next), SpecChange::kUpdate, draft.now);
    }
    draft.put(std::move(service));
  }
}

}  // namespace panal
