#include "swarm/policy/tag_follower.h"

#include "image/reference.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/spec/policies.h"

namespace panal {

static std::optional<FollowTag> wish_of(const Service& s) {
  const auto asked = policies_of(s.spec);
  return asked ? asked->follow_tag : std::nullopt;
}

static bool is_open(const FollowTag& wish, WallTime now) {
  if (!wish.opens) return true;
  const auto opened = wish.opens->next(now - wish.open_for);
  return opened && *opened <= now;
}

struct TaggedImage {
  ImageRef ref;
  std::string digest;  // as the service has it; empty: none
  std::string name;    // without it
};
static std::optional<TaggedImage> image_of(const Service& s) {
  auto ref = parse_tagged(s.spec.task.container.image);
  if (!ref || ref->tag.empty()) return std::nullopt;
  TaggedImage out{*ref, ref->digest, {}};
  out.ref.digest.clear();
  out.name = out.ref.familiar();
  return out;
}

// Without a digest of its own, a service runs what the tag led to when it was created.
static bool would_update(const Service& s, const TaggedImage& image, const std::string& digest) {
  if (digest == s.followed) return false;
  return image.digest.empty() ? !s.followed.empty() : image.digest != digest;
}

static std::set<std::string> pinned_digests(const Store& store, const std::string& name) {
  std::set<std::string> digests;
  for (const auto& [id, service] : store.services)
    if (const auto image = image_of(service); image && image->name == name && !image->digest.empty())
      digests.insert(image->digest);
  return digests;
}

std::optional<Tags::Question> Tags::next_question(const Store& store, WallTime wall, MonoTime now) {
  for (const auto& id : store.by.asking(kFollowTag)) {
    const Service& s = *store.service(id);
    const auto wish = wish_of(s);
    const auto image = image_of(s);
    if (!wish || !image || !is_open(*wish, wall)) continue;
    const auto last = lookups_.find(image->name);
    if (last != lookups_.end() && now - last->second.started < wish->every) {
      // A result that is too old for a newer spec is confirmed at once.
      const auto result = results_.find(image->name);
      const bool outdated = !last->second.covers(s, image->digest) && result != results_.end();
      if (!outdated || !would_update(s, *image, result->second.digest)) continue;
    }
    lookups_[image->name] = {now, store.index, pinned_digests(store, image->name)};
    return Question{image->name, s.registry_auth};
  }
  return std::nullopt;
}

void Tags::answer(const std::string& image, const std::string& digest) {
  const auto lookup = lookups_.find(image);
  results_[image] = {digest, lookup == lookups_.end() ? Lookup{{}, UINT64_MAX, {}} : lookup->second};
}

void Tags::finish_lookup(const std::string& image, const Result<std::string>& digest) {
  if (digest && lookups_.contains(image))
    answer(image, *digest);
  else
    results_.erase(image);
}

void Tags::follow(Draft& draft) const {
  for (const auto& id : draft.base.by.asking(kFollowTag)) {
    Service s = *draft.service(id);
    const auto image = image_of(s);
    const auto found = image ? results_.find(image->name) : results_.end();
    if (found == results_.end() || found->second.digest == s.followed || has_open_update(s)) continue;
    const std::string& digest = found->second.digest;
    const bool is_news = would_update(s, *image, digest);
    if (is_news && !found->second.lookup.covers(s, image->digest)) continue;
    const auto wish = wish_of(s);
    if (!wish || (is_news && !is_open(*wish, draft.now)) || !draft.may_change(id)) continue;
    s.followed = digest;
    if (is_news) {
      ServiceSpec next = s.spec;
      ImageRef ref = image->ref;
      ref.digest = digest;
      next.task.container.image = ref.familiar();
      change_spec(s, std::move(next), false, draft.now);
    }
    draft.put(std::move(s));
  }
}

}  // namespace panal
