// Pins a service's image to its current digest in the registry, so that every node runs the same image.
#include "cli/service/spec_from_flags.h"
#include "client/credentials.h"
#include "client/image_reference.h"
#include "client/images.h"

namespace panal::cli {

// Appends the digest to `image`, and restricts the tasks to nodes of the platforms that the image has.
static void pin_digest(const client::DistributionInfo& distribution, std::string& image, JsonObject& task) {
  image += "@" + distribution.digest;
  JsonArray platforms;
  for (const client::ImagePlatform& platform : distribution.platforms)
    platforms.push_back(JsonObject{{"Architecture", platform.architecture}, {"OS", platform.os}});
  if (!platforms.empty()) ensure_object(task, "Placement")["Platforms"] = platforms;
}

Result<> set_image(const ImageResolveOptions& options, const std::string& reference, JsonObject& spec,
                   const std::function<void(const std::string&)>& warn) {
  client::ImageReference name = client::split_reference(reference);
  if (name.tag.empty() && name.digest.empty()) name.tag = "latest";
  // The spec holds the short name of a Docker Hub image, so that both spellings give the same spec.
  for (const std::string_view prefix : {"docker.io/", "index.docker.io/"})
    if (name.repository.starts_with(prefix)) name.repository.erase(0, prefix.size());
  // "library/NAME" is the long form of an official image. The prefix has 8 characters.
  if (name.repository.starts_with("library/") && name.repository.find('/', 8) == std::string::npos)
    name.repository.erase(0, 8);
  std::string image = name.to_string();
  JsonObject& task = ensure_object(spec, "TaskTemplate");
  if (options.query_registry && name.digest.empty()) {
    client::Headers auth;
    if (options.send_credentials) auth = client::auth_header_for_image(options.config, name.repository);
    if (const auto distribution = options.client.images().inspect_in_registry(image, auth))
      pin_digest(*distribution, image, task);
    else
      warn(
          "image " + image +
          " could not be accessed on a registry to record\nits digest. Each node will access " + image +
          " independently,\npossibly leading to different nodes running different\nversions of the image.\n");
  }
  ensure_object(task, "ContainerSpec")["Image"] = image;
  return {};
}

Result<> set_image(Session& session, const std::string& image, JsonObject& spec) {
  const ImageResolveOptions options{session.client, session.config,
                                    !session.args.get_bool("no-resolve-image"),
                                    session.args.get_bool("with-registry-auth")};
  return set_image(options, image, spec, print_error);
}

}  // namespace panal::cli
