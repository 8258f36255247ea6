#include "cli/compose/operations/images.h"

#include <algorithm>

#include "cli/compose/operations/image_builder.h"
#include "cli/compose/operations/subprocess.h"
#include "client/client.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

class Images {
 public:
  Images(const Call& call, const Project& project, const UpWish& options)
      : call_(call),
        project_(project),
        options_(options),
        builds_(call, project,
                options.builds_quietly ? std::vector<std::string>{"--quiet"} : std::vector<std::string>{}) {}

  bool can_build(const std::string& name) const { return options_.may_build && service(name).find("build"); }

  Result<> ensure(const std::string& name) {
    const std::string image = tagged_image_of(project_, name);
    const std::string policy = options_.pull.empty() ? service(name).text_of("pull_policy") : options_.pull;
    if (can_build(name) && (options_.builds || policy == "build")) return build(name);
    if (updated_.contains(image)) return {};
    TRY(const std::string id, id_of(name));
    if (!id.empty() && policy != "always") return {};
    if (policy == "never" && can_build(name)) return build(name);
    if (policy == "never")
      return fail(Code::kNotFound, "no such image: " + image_of(project_, name) +
                                       "; the pull policy is \"never\", so pull or load the image first");
    if (!service(name).find("image")) {
      if (can_build(name)) return build(name);
      if (!id.empty()) return {};
      return fail(Code::kNotFound, "no such image: " + image_of(project_, name) +
                                       "; build it first, or run the command without --no-build");
    }
    const auto pulled = pull_image(call_, project_, name, can_build(name) || options_.pulls_quietly);
    if (!pulled) return can_build(name) ? build(name) : pulled;
    mark_updated(name);
    return {};
  }

  /// Empty if the image does not exist.
  Result<std::string> id_of(const std::string& name) {
    const std::string image = image_of(project_, name);
    if (const auto known = ids_.find(image); known != ids_.end()) return known->second;
    const auto found = get(call_.api, "/images/" + url_encode(image) + "/json");
    if (!found && found.error().code != Code::kNotFound) return fail(found.error());
    return ids_[image] = found ? cli::text_at(*found, {"Id"}) : "";
  }

 private:
  const YamlNode& service(const std::string& name) const {
    return *find_sorted(project_.section("services"), name);
  }

  Result<> build(const std::string& name) {
    TRYV(builds_.build(name));
    mark_updated(name);
    return {};
  }

  void mark_updated(const std::string& name) {
    updated_.insert(tagged_image_of(project_, name));
    ids_.clear();  // A build can move other tags too.
  }

  const Call& call_;
  const Project& project_;
  const UpWish& options_;
  ImageBuilds builds_;
  std::set<std::string> updated_;           // images that this command has built or pulled
  std::map<std::string, std::string> ids_;  // by image name
};

}  // namespace

std::string tagged_image_of(const Project& project, const std::string& service) {
  const std::string image = image_of(project, service);
  const bool has_tag = image.find(':', image.rfind('/') + 1) != image.npos;
  return has_tag ? image : image + ":latest";
}

Result<std::map<std::string, std::string>> ensure_images(const Call& call, const Project& project,
                                                         const std::vector<std::string>& services,
                                                         const UpWish& options) {
  Images images(call, project, options);
  std::vector<std::string> ordered = services;
  std::ranges::stable_partition(ordered, [&](const std::string& name) { return images.can_build(name); });
  for (const std::string& name : ordered) TRYV(images.ensure(name));
  std::map<std::string, std::string> out;
  for (const std::string& name : services) {
    TRY(out[name], images.id_of(name));
  }
  return out;
}

}  // namespace panal::compose
