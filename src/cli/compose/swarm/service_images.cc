#include "cli/compose/swarm/service_images.h"

#include "cli/compose/operations/containers.h"
#include "cli/service/spec_from_flags.h"
#include "client/credentials.h"
#include "client/image_reference.h"
#include "client/images.h"
#include "compose/plan/requests.h"
#include "compose/stack/stack.h"

namespace panal::compose {

static bool is_image_id(std::string_view image) {
  if (image.starts_with("sha256:")) image.remove_prefix(7);
  return image.size() == 64 && image.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// The label holds the image as the file named it, before it was pinned.
static bool was_deployed_with(const client::ServiceInfo& current, const std::string& image) {
  return label_value(current.labels, kStackImageLabel) == image;
}

// Returns true if `service update --image` has given the service another repository or tag than `image` has.
static bool runs_other_name(const client::ServiceInfo& current, const std::string& image) {
  const client::ImageReference running = client::split_reference(current.image());
  const client::ImageReference wanted = client::split_reference(image);
  if (client::qualify_repository(running.repository) != client::qualify_repository(wanted.repository))
    return true;
  return !running.tag.empty() && running.tag != (wanted.tag.empty() ? "latest" : wanted.tag);
}

Result<> ServiceImages::prepare(const std::string& service) {
  const YamlNode& node = *project_.find_service(service);
  const ImageOptions& options = options_.images;
  if (!node.find("build")) return {};
  if (options.force_build || options.pull == PullPolicy::kBuild) return builder_.build(service);

  const std::string image = service_image(project_, service);
  const bool is_local = ctx_.client.images().inspect_raw(image).has_value();
  const bool must_pull = options.pull == PullPolicy::kAlways;
  if (is_local && !must_pull) return {};
  // The dialect is kStack for `stack deploy`. The rest of this function applies Compose's rules.
  if (project_.dialect == Dialect::kStack && node.find("image")) {
    build_if_unavailable(service, image);
    return {};
  }
  // The pull is quiet, and a failure falls back to a build or to the local image. Only a service that names
  // an image can be pulled. A pull is tried with --pull always, or if building is not allowed.
  const bool is_pulled = node.find("image") && (must_pull || !options.allow_build) &&
                         pull_image(ctx_, project_, service, /*is_quiet=*/true);
  if (is_pulled || (is_local && !options.allow_build)) return {};
  if (options.allow_build) return builder_.build(service);
  return fail(Code::kNotFound,
              "no such image: " + image + "; build it first, or run the command without --no-build");
}

// Builds the image unless the registry has it. With ResolveImage::kNever, the registry is not asked. `docker
// stack deploy` ignores `build`, so a failed build is only a warning: the nodes may be able to pull the
// image.
void ServiceImages::build_if_unavailable(const std::string& service, const std::string& image) {
  if (options_.resolve_image != ResolveImage::kNever &&
      ctx_.client.images().inspect_in_registry(image, client::auth_header_for_image(ctx_.config, image)))
    return;
  if (const auto built = builder_.build(service); !built)
    options_.warn(built.error().message + "; the nodes will try to pull " + image);
}

// With --pull missing, a service without a `build` section keeps the digest of an unchanged image.
bool ServiceImages::keeps_digest(const std::string& service, const client::ServiceInfo& current) const {
  const YamlNode& definition = *project_.find_service(service);
  const bool may_keep = options_.keeps_images ? definition.text_of("pull_policy") != "always"
                                              : options_.images.pull == PullPolicy::kMissing;
  if (!may_keep || definition.find("build")) return false;
  const std::string image = service_image(project_, service);
  return !runs_other_name(current, image) && was_deployed_with(current, image);
}

// Whether the image was built or loaded locally and has never been pushed or pulled.
bool ServiceImages::is_local_only(const std::string& image) const {
  const auto inspected = ctx_.client.images().inspect_raw(image);
  return inspected && array_at(*inspected, {"RepoDigests"}).empty();
}

Result<TaskSpec> ServiceImages::look_up(const std::string& image) {
  if (lookups_.contains(image)) return lookups_.at(image);
  const cli::ImageResolveOptions lookup{
      .client = ctx_.client,
      .config = ctx_.config,
      .query_registry = options_.resolve_image != ResolveImage::kNever && !is_local_only(image),
      .send_credentials = options_.send_credentials};
  TaskSpec task;
  TRYV(cli::set_image(lookup, image, task, options_.warn_about_image));
  return lookups_[image] = task;
}

Result<PinnedImage> ServiceImages::pin_service(const std::string& service,
                                               const client::ServiceInfo* current) {
  const std::string name = service_image(project_, service);
  const std::string image = current && keeps_digest(service, *current) ? current->image() : name;
  TRYV(client::split_checked_reference(image));
  // A file that names the pinned image, as one from `stack export` does, keeps what was resolved with it.
  if (current && image == current->image() && image.contains('@')) {
    const std::string label = label_value(current->labels, kStackImageLabel);
    PinnedImage kept{image, label.empty() ? name : label};
    if (!project_.find_service(service)->text_of("platform").contains('/'))
      kept.platforms = current->typed_spec.task.placement.platforms;
    return kept;
  }
  const bool is_unchanged = current && was_deployed_with(*current, image);
  if (ctx_.dry_run && !options_.resolves_in_dry_run) {
    if (!is_unchanged || runs_other_name(*current, image)) return PinnedImage{image, name};
    return PinnedImage{current->image(), name, current->typed_spec.task.placement.platforms};
  }
  if (is_unchanged && options_.resolve_image != ResolveImage::kAlways)
    return PinnedImage{current->image(), name};
  // A digest or an image ID already identifies one image.
  if (image.contains('@') || is_image_id(image)) return PinnedImage{image, name};
  TRY(const TaskSpec found, look_up(image));
  return PinnedImage{found.container.image, name, found.placement.platforms};
}

Result<std::map<std::string, PinnedImage>> ServiceImages::pin(
    const std::vector<client::ServiceInfo>& current) {
  std::map<std::string, PinnedImage> images;
  for (const std::string& service : options_.steps.selected_services(project_)) {
    const auto found =
        std::ranges::find(current, scoped_name(project_.name, service), &client::ServiceInfo::name);
    const bool exists = found != current.end();
    if (exists && options_.steps.recreate_policy(service) == RecreatePolicy::kNever) continue;
    auto image = pin_service(service, exists ? &*found : nullptr);
    if (!image) return fail(wrap("service " + service, image.error()));
    image->registry_auth = credentials_for(image->reference);
    images[service] = std::move(*image);
  }
  return images;
}

std::string ServiceImages::credentials_for(const std::string& image) const {
  if (!options_.send_credentials || ctx_.dry_run) return "";
  const client::Headers auth = client::auth_header_for_image(ctx_.config, image);
  return auth.empty() ? "" : auth.front().second;
}

}  // namespace panal::compose
