#include "builder/base_images.h"

#include "base/log.h"
#include "image/reference.h"
#include "image/registry_endpoints.h"

namespace panal {

// Returns the credentials for a registry, which are empty if there are none. Those of a BuildKit client take
// precedence over those of X-Registry-Config.
Task<RegistryAuth> BaseImages::credentials_for(std::string domain) {
  if (client_) {
    const auto auth = co_await client_->get_credentials(domain);
    if (auth && (!auth->username.empty() || !auth->identity_token.empty())) co_return *auth;
  }
  RegistryAuth match;
  for (const auto& [address, auth] : request_.auths)
    if (registry_domain(address) == domain) match = auth;
  co_return match;
}

Task<Result<std::string>> BaseImages::ensure(std::string name, std::optional<ImagePlatform> platform,
                                             ProgressCallback report) {
  const std::string key = name + " " + (platform ? platform->text() : "");
  // If another stage is fetching the same image, its result is awaited and reused, even with --pull.
  while (pulling_.contains(key)) (void)co_await pull_finished_.wait(deps_.loop);
  if (const auto previous = pulled_.find(key); previous != pulled_.end())
    if (deps_.images.find(previous->second)) co_return previous->second;
  const auto local = deps_.images.resolve(name);
  const auto variant = !local     ? std::nullopt
                       : platform ? deps_.images.catalog().select_platform(*local, *platform)
                                  : std::optional(*local);
  // An image ID names no registry, so --pull does not apply to it.
  if (variant && (!request_.pull || is_valid_digest(name))) co_return variant->image->id;

  CO_TRY(const ImageRef ref, parse_tagged_reference(name));
  PullOptions options;
  // `for_builds` stores the pull untagged, so that a local image which lacks the platform keeps its tag. The
  // exception is this host's platform for an image that came from a registry and so has a repository digest.
  // That variant is added to the image, so that the name can run here whichever platform was built first.
  const bool is_native = !platform || is_platform_compatible(host_platform(), *platform);
  options.for_builds = local && !variant && (!is_native || local->repo_digests().empty());
  const bool is_missing = !local;
  if (platform) {
    options.platform = *platform;
    options.platform_requested = true;
  }
  options.cancel = cancel_;

  pulling_.insert(key);
  log::debug("fetching a base image", {{"image", name}, {"platform", options.platform.text()}});
  options.auth = co_await credentials_for(ref.domain);
  std::optional<Error> pull_error;  // more useful than a failed peer lookup
  const auto from_registry = [&]() -> Task<Result<std::string>> {
    auto pulled = co_await deps_.pull.pull(ref, options, report);
    if (!pulled) pull_error = pulled.error();
    co_return pulled;
  };
  // Peers are asked only for an image that is missing here and whose platform matches this host.
  const bool use_peers = deps_.peers.has_peers() && is_missing && !request_.pull && is_native;
  auto id = use_peers ? co_await deps_.peers.ensure(name, from_registry, cancel_) : co_await from_registry();
  if (!id && pull_error) id = std::unexpected(*pull_error);
  pulling_.erase(key);
  pull_finished_.notify(deps_.loop);
  if (id) pulled_[key] = *id;
  co_return id;
}

}  // namespace panal
