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

// Keeps the current digest if the service was deployed with the same image name. Returns whether it did.
static bool keep_current_image(const client::ServiceInfo& current, const std::string& image, TaskSpec& task) {
  // The label holds the image as the file named it, before it was pinned.
  if (label_value(current.labels, kStackImageLabel) != image) return false;
  task.container.image = current.image();
  return true;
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

void ServiceImages::preserve_digest(const std::string& service, const client::ServiceInfo& current,
                                    TaskSpec& task) const {
  if (options_.images.pull != PullPolicy::kMissing || project_.find_service(service)->find("build")) return;
  const std::string image = service_image(project_, service);
  if (!runs_other_name(current, image)) keep_current_image(current, image, task);
}

// Whether the image was built or loaded locally and has never been pushed or pulled.
bool ServiceImages::is_local_only(const std::string& image) const {
  const auto inspected = ctx_.client.images().inspect_raw(image);
  return inspected && array_at(*inspected, {"RepoDigests"}).empty();
}

Result<> ServiceImages::resolve(ServiceSpec& spec, const client::ServiceInfo* current) const {
  TaskSpec& task = spec.task;
  const std::string image = task.container.image;
  TRYV(client::split_checked_reference(image));
  // A file that names the pinned image, as one from `stack export` does, keeps what was resolved with it.
  if (current && image == current->image() && image.contains('@')) {
    if (const std::string name = label_value(current->labels, kStackImageLabel); !name.empty())
      spec.labels[kStackImageLabel] = name;
    if (task.placement.platforms.empty())
      task.placement.platforms = current->typed_spec.task.placement.platforms;
    return {};
  }
  if (ctx_.dry_run && !options_.resolves_in_dry_run) {
    if (current && !runs_other_name(*current, image) && keep_current_image(*current, image, task))
      task.placement.platforms = current->typed_spec.task.placement.platforms;
    return {};
  }
  // Unless the image must always be resolved, a service whose image name is unchanged keeps its digest.
  if (current && options_.resolve_image != ResolveImage::kAlways && keep_current_image(*current, image, task))
    return {};
  // A digest or an image ID already identifies one image.
  if (image.contains('@') || is_image_id(image)) return {};
  const cli::ImageResolveOptions lookup{
      .client = ctx_.client,
      .config = ctx_.config,
      .query_registry = options_.resolve_image != ResolveImage::kNever && !is_local_only(image),
      .send_credentials = options_.send_credentials};
  return cli::set_image(lookup, image, task, options_.warn_about_image);
}

client::Headers ServiceImages::credentials_for(const TaskSpec& task) const {
  if (!options_.send_credentials || ctx_.dry_run) return {};
  return client::auth_header_for_image(ctx_.config, task.container.image);
}

}  // namespace panal::compose
