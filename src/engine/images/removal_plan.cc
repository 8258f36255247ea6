#include "engine/images/removal_plan.h"

#include <algorithm>

#include "image/progress.h"
#include "image/reference.h"

namespace panal {

static bool lists_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

static std::unexpected<Error> removal_conflict(const std::string& text) {
  return fail(Code::kConflict, "conflict: unable to " + text);
}

// Plans to remove the tag `ref`, and to delete the image if no other name remains and no running container
// uses it. `name` is the tag as the client wrote it.
static Result<ImageRemovalPlan> plan_removal_by_tag(const Image& image, const ImageRef& ref,
                                                    const std::string& name, bool force,
                                                    const ImageUser& user) {
  const bool is_last_tag = image.tags.size() == 1;
  if (is_last_tag && !user.container.empty() && !force)
    return removal_conflict("remove repository reference \"" + name + "\" (must force) - container " +
                            user.container + " is using its referenced image " + short_digest(image.id));

  const std::string tag = ref.familiar();
  const std::string repository = ref.familiar_name();
  ImageRemovalPlan plan{.untag = {tag}};
  // The digests of a repository are removed with its last tag.
  const bool repository_remains = std::ranges::any_of(image.tags, [&](const std::string& other) {
    return other != tag && other.substr(0, other.rfind(':')) == repository;
  });
  bool has_other_digest = false;
  for (const auto& digest : image.repo_digests) {
    if (!repository_remains && digest.starts_with(repository + "@"))
      plan.untag.push_back(digest);
    else
      has_other_digest = true;
  }
  // A stopped container retains its layers, but not the image's name and record.
  plan.deletes_image = is_last_tag && !has_other_digest && (user.container.empty() || !user.running);
  return plan;
}

// Returns Docker's conflict error if an image's tags or containers forbid deleting its content. `action`
// describes the deletion in that error.
static Result<> check_deletion(const std::string& action, size_t tag_count, bool force,
                               const ImageUser& user) {
  if (tag_count > 1 && !force)
    return removal_conflict(action + " (must be forced) - image is referenced in multiple repositories");
  if (!user.container.empty() && user.running)
    return removal_conflict(action + " (cannot be forced) - image is being used by running container " +
                            user.container);
  if (!user.container.empty() && !force)
    return removal_conflict(action + " (must be forced) - image is being used by stopped container " +
                            user.container);
  return {};
}

Result<> check_platform_removal(const std::string& id, size_t tag_count, bool force, const ImageUser& user) {
  return check_deletion("delete a platform of " + short_digest(id), tag_count, force, user);
}

static Result<ImageRemovalPlan> plan_removal_by_id(const Image& image, bool force, const ImageUser& user) {
  TRYV(check_deletion("delete " + short_digest(image.id), image.tags.size(), force, user));
  ImageRemovalPlan plan{.untag = image.tags, .deletes_image = true};
  plan.untag.insert(plan.untag.end(), image.repo_digests.begin(), image.repo_digests.end());
  return plan;
}

Result<ImageRemovalPlan> plan_image_removal(const Image& image, const std::string& name, bool force,
                                            const ImageUser& user) {
  const auto ref = parse_tagged_reference(name);
  if (!ref) return plan_removal_by_id(image, force, user);
  // A tagged image only loses the digest. For an untagged one, a digest is equivalent to its ID.
  const std::string repo_digest = ref->familiar_name() + "@" + ref->digest;
  if (!image.tags.empty() && lists_name(image.repo_digests, repo_digest))
    return ImageRemovalPlan{.untag = {repo_digest}};
  if (lists_name(image.tags, ref->familiar())) return plan_removal_by_tag(image, *ref, name, force, user);
  return plan_removal_by_id(image, force, user);
}

}  // namespace panal
