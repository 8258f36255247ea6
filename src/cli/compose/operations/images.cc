#include "cli/compose/operations/images.h"

#include <algorithm>

#include "cli/compose/operations/image_builder.h"
#include "cli/compose/operations/subprocess.h"
#include "client/client.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

class ImageProvider {
 public:
  ImageProvider(const CommandContext& ctx, const Project& project, const UpOptions& options)
      : ctx_(ctx),
        project_(project),
        options_(options),
        builder_(ctx, project,
                 options.quiet_build ? std::vector<std::string>{"--quiet"} : std::vector<std::string>{}) {}

  bool can_build(const std::string& name) const {
    return options_.allow_build && service(name).find("build");
  }

  Result<> ensure(const std::string& name) {
    const std::string image = tagged_service_image(project_, name);
    const std::string policy = options_.pull.empty() ? service(name).text_of("pull_policy") : options_.pull;
    if (can_build(name) && (options_.force_build || policy == "build")) return build(name);
    if (updated_.contains(image)) return {};
    TRY(const std::string id, id_of(name));
    if (!id.empty() && policy != "always") return {};
    if (policy == "never" && can_build(name)) return build(name);
    if (policy == "never")
      return fail(Code::kNotFound, "no such image: " + service_image(project_, name) +
                                       "; the pull policy is \"never\", so pull or load the image first");
    if (!service(name).find("image")) {
      if (can_build(name)) return build(name);
      if (!id.empty()) return {};
      return fail(Code::kNotFound, "no such image: " + service_image(project_, name) +
                                       "; build it first, or run the command without --no-build");
    }
    const auto pulled = pull_image(ctx_, project_, name, can_build(name) || options_.quiet_pull);
    if (!pulled) return can_build(name) ? build(name) : pulled;
    mark_updated(name);
    return {};
  }

  // Returns "" if the image does not exist.
  Result<std::string> id_of(const std::string& name) {
    const std::string image = service_image(project_, name);
    if (const auto cached = ids_.find(image); cached != ids_.end()) return cached->second;
    const auto found = get(ctx_.api, "/images/" + url_encode(image) + "/json");
    if (!found && found.error().code != Code::kNotFound) return fail(found.error());
    return ids_[image] = found ? cli::string_at(*found, {"Id"}) : "";
  }

 private:
  const YamlNode& service(const std::string& name) const {
    return *find_sorted(project_.section("services"), name);
  }

  Result<> build(const std::string& name) {
    TRYV(builder_.build(name));
    mark_updated(name);
    return {};
  }

  void mark_updated(const std::string& name) {
    updated_.insert(tagged_service_image(project_, name));
    ids_.clear();  // A build can move other tags too.
  }

  const CommandContext& ctx_;
  const Project& project_;
  const UpOptions& options_;
  ImageBuilder builder_;
  std::set<std::string> updated_;           // images that this command has built or pulled
  std::map<std::string, std::string> ids_;  // by image name
};

}  // namespace

std::string tagged_service_image(const Project& project, const std::string& service) {
  const std::string image = service_image(project, service);
  const bool has_tag = image.find(':', image.rfind('/') + 1) != image.npos;
  return has_tag ? image : image + ":latest";
}

Result<std::map<std::string, std::string>> ensure_images(const CommandContext& ctx, const Project& project,
                                                         const std::vector<std::string>& services,
                                                         const UpOptions& options) {
  ImageProvider images(ctx, project, options);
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
