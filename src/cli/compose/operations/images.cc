#include "cli/compose/operations/images.h"

#include <algorithm>

#include "cli/compose/operations/delegate.h"
#include "cli/compose/operations/image_builder.h"
#include "cli/image/transfer.h"
#include "client/images.h"
#include "compose/plan/requests.h"

namespace panal::compose {
namespace {

// Builds or pulls the images for one call of ensure_images(). The `name` parameters are service names.
class ImageProvider {
 public:
  ImageProvider(const Context& ctx, const Project& project, const ImageOptions& options)
      : ctx_(ctx),
        project_(project),
        options_(options),
        builder_(ctx, project, quiet_build_flags(options.quiet_build)) {}

  bool can_build(const std::string& name) const {
    return options_.allow_build && service(name).find("build");
  }

  // Pulls or builds the service's image as its pull policy requires. A periodic policy, such as "daily",
  // counts as "missing". A failed pull falls back to a build if the service can be built.
  Result<> ensure(const std::string& name) {
    const std::string image = tagged_service_image(project_, name);
    const auto declared = parse_pull_policy(service(name).text_of("pull_policy"));
    const PullPolicy policy = options_.pull.value_or(declared.value_or(PullPolicy::kMissing));
    if (can_build(name) && (options_.force_build || policy == PullPolicy::kBuild)) return build(name);
    // Another service has the same image, and it has just been built or pulled.
    if (updated_.contains(image)) return {};
    TRY(const std::string id, id_of(name));
    if (!id.empty() && policy != PullPolicy::kAlways) return {};
    if (policy == PullPolicy::kNever && can_build(name)) return build(name);
    if (policy == PullPolicy::kNever)
      return fail(Code::kNotFound, "no such image: " + service_image(project_, name) +
                                       "; the pull policy is \"never\", so pull or load the image first");
    // Without `image`, the name is generated from the project and the service, so there is nothing to pull.
    if (!service(name).find("image")) {
      if (can_build(name)) return build(name);
      if (!id.empty()) return {};
      return fail(Code::kNotFound, "no such image: " + service_image(project_, name) +
                                       "; build it first, or run the command without --no-build");
    }
    // The pull is quiet if a build can replace it.
    const auto pulled = pull_image(ctx_, project_, name, can_build(name) || options_.quiet_pull);
    if (!pulled) return can_build(name) ? build(name) : pulled;
    mark_updated(name);
    return {};
  }

  // Returns the ID of the service's image, or "" if the image does not exist.
  Result<std::string> id_of(const std::string& name) {
    const std::string image = service_image(project_, name);
    if (const auto cached = ids_.find(image); cached != ids_.end()) return cached->second;
    const auto found = ctx_.client.images().inspect_raw(image);
    if (!found && found.error().code != Code::kNotFound) return fail(found.error());
    return ids_[image] = found ? string_at(*found, {"Id"}) : "";
  }

 private:
  const YamlNode& service(const std::string& name) const { return *project_.find_service(name); }

  Result<> build(const std::string& name) {
    TRYV(builder_.build(name));
    mark_updated(name);
    return {};
  }

  void mark_updated(const std::string& name) {
    updated_.insert(tagged_service_image(project_, name));
    ids_.clear();  // A build can move other tags too.
  }

  const Context& ctx_;
  const Project& project_;
  const ImageOptions& options_;
  ImageBuilder builder_;
  std::set<std::string> updated_;           // images that this command has built or pulled
  std::map<std::string, std::string> ids_;  // by image name
};

}  // namespace

std::optional<PullPolicy> parse_pull_policy(std::string_view text) {
  if (text == "missing" || text == "if_not_present") return PullPolicy::kMissing;
  if (text == "always") return PullPolicy::kAlways;
  if (text == "never") return PullPolicy::kNever;
  if (text == "build") return PullPolicy::kBuild;
  return std::nullopt;
}

Result<> pull_image(const Context& ctx, const Project& project, const std::string& service, bool is_quiet) {
  const std::string image = service_image(project, service);
  if (ctx.dry_run) {
    ctx.report("Image", image, "Pulled");
    return {};
  }
  std::string platform = project.find_service(service)->text_of("platform");
  if (platform.empty()) platform = client::get_env("DOCKER_DEFAULT_PLATFORM");
  const std::string failure = "failed to pull image " + image + " of service \"" + service + "\"";
  // `panal pull --quiet` would still print the image's name.
  if (is_quiet || ctx.progress != ProgressMode::kText) {
    const auto pulled =
        cli::pull_image(ctx.client, ctx.config, image, platform, /*all_tags=*/false, stdout, /*quiet=*/true);
    if (!pulled) {
      cli::print_error(pulled.error().message);
      return fail(Code::kNotFound, failure);
    }
    if (ctx.progress == ProgressMode::kJson) ctx.report("Image", image, "Pulled");
    return {};
  }
  TRY(const int code, run_cli(ctx, {"pull", "--platform=" + platform, "--", image}));
  if (code) return fail(Code::kNotFound, failure);
  return {};
}

std::string tagged_service_image(const Project& project, const std::string& service) {
  const std::string image = service_image(project, service);
  // A colon before the last slash belongs to a registry's port.
  const bool has_tag = image.find(':', image.rfind('/') + 1) != image.npos;
  return has_tag ? image : image + ":latest";
}

Result<std::map<std::string, std::string>> ensure_images(const Context& ctx, const Project& project,
                                                         const std::vector<std::string>& services,
                                                         const ImageOptions& options) {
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
