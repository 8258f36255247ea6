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

static bool is_tag_in(const std::string& repository, const std::string& tag) {
  return tag.substr(0, tag.rfind(':')) == repository;
}

// Plans to remove `tags`, which are in `repository`, and to delete the image if no other name remains and no
// running container uses it. `name` is the reference as the client wrote it.
static Result<ImageRemovalPlan> plan_removal_of_tags(const Image& image, const std::string& repository,
                                                     const std::vector<std::string>& tags,
                                                     const std::string& name, bool force,
                                                     const ImageUser& user) {
  const bool removes_last_tag = image.tags.size() == tags.size();
  if (removes_last_tag && !user.container.empty() && !force)
    return removal_conflict("remove repository reference \"" + name + "\" (must force) - container " +
                            user.container + " is using its referenced image " + short_digest(image.id));

  ImageRemovalPlan plan{.untag = tags};
  // The digests of a repository are removed with its last tag.
  const bool repository_remains = std::ranges::any_of(image.tags, [&](const std::string& other) {
    return !lists_name(tags, other) && is_tag_in(repository, other);
  });
  bool has_other_digest = false;
  for (const auto& digest : image.repo_digests) {
    if (!repository_remains && digest.starts_with(repository + "@"))
      plan.untag.push_back(digest);
    else
      has_other_digest = true;
  }
  // A stopped container retains its layers, but not the image's name and record.
  plan.deletes_image = removes_last_tag && !has_other_digest && (user.container.empty() || !user.running);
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
  const std::string repository = ref->familiar_name();
  if (ref->digest.empty()) {
    if (!lists_name(image.tags, ref->familiar())) return plan_removal_by_id(image, force, user);
    return plan_removal_of_tags(image, repository, {ref->familiar()}, name, force, user);
  }

  // A recorded digest is a name of its own. As the image's only name, it is equivalent to the ID.
  if (const std::string repo_digest = repository + "@" + ref->digest;
      lists_name(image.repo_digests, repo_digest)) {
    if (image.tags.empty() && image.repo_digests.size() == 1) return plan_removal_by_id(image, force, user);
    return ImageRemovalPlan{.untag = {repo_digest}};
  }
  // Any other digest refers to the image through the repository's tags, so it stands for those.
  std::vector<std::string> tags;
  for (const std::string& tag : image.tags)
    if (ref->tag.empty() ? is_tag_in(repository, tag) : tag == repository + ":" + ref->tag)
      tags.push_back(tag);
  if (tags.empty()) return fail(Code::kNotFound, "No such image: " + ref->familiar());
  return plan_removal_of_tags(image, repository, tags, name, force, user);
}

}  // namespace panal
