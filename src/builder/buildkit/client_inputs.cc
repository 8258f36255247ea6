#include "builder/buildkit/client_inputs.h"

#include "builder/buildkit/session/services.h"
#include "image/reference.h"
#include "model/git_reference.h"

namespace panal {

Task<Result<BuildContext>> ClientInputs::load_context(std::optional<std::vector<std::string>> paths) {
  return shared_.directories.sync_main(std::move(paths));
}

// Waits for another build of the same bake, and returns its image for the platform that is being built.
Task<Result<std::string>> ClientInputs::wait_for_input(std::string input) {
  const auto it = shared_.inputs.find(input);
  if (it == shared_.inputs.end()) co_return fail(Code::kInvalid, "unknown build input " + input);
  const auto outcome = it->second;
  co_await outcome->changed.wait_until(
      shared_.deps.loop, [&] { return outcome->finished; }, {}, &shared_.cancel);
  if (shared_.cancel.is_cancelled()) co_return fail(build_cancelled());
  if (outcome->images.empty()) co_return std::unexpected(outcome->error);
  // A build with a single result serves every platform.
  for (const auto& image : outcome->images)
    if (outcome->images.size() == 1 || image.platform.text() == platform_.text()) co_return image.id;
  co_return fail(Code::kNotFound, "build input " + input + " has no result for platform " + platform_.text());
}

// Clients and BuildKit name a context like an image, without the default registry and tag.
static std::string short_context_name(const std::string& name) {
  const auto ref = parse_reference(name);
  const std::string familiar = ref ? ref->familiar() : name;
  constexpr std::string_view kLatest = ":latest";
  return familiar.ends_with(kLatest) ? familiar.substr(0, familiar.size() - kLatest.size()) : familiar;
}

Task<Result<std::optional<NamedContext>>> ClientInputs::find_named_context(std::string name) {
  const std::string short_name = short_context_name(name);
  std::string value;
  // A context for this platform, named NAME::PLATFORM, takes precedence.
  for (const std::string& key : {short_name + "::" + platform_.text(), name, short_name})
    if (value.empty()) value = frontend_option(shared_.options, "context:" + key);
  if (value.empty()) co_return std::nullopt;
  const auto strip_prefix = [&value](std::string_view prefix) {
    return value.starts_with(prefix) ? std::optional(value.substr(prefix.size())) : std::nullopt;
  };
  // The client's prefix gives the kind of context: one of its directories, an image, the result of another
  // build of the same bake, or an OCI layout.
  NamedContext out;
  if (const auto local = strip_prefix("local:")) {
    CO_TRY(out.files, co_await shared_.directories.sync_named(*local));
  } else if (const auto image = strip_prefix("docker-image://")) {
    out.image_name = *image;
  } else if (const auto input = strip_prefix("input:")) {
    CO_TRY(out.image_id, co_await wait_for_input(*input));
  } else if (const auto layout = strip_prefix("oci-layout://"); layout && layout->contains('@')) {
    // The value is STORE[:TAG]@DIGEST, and the client serves the directory as the store "oci:STORE".
    const ClientContentStore store(shared_.session, "oci:" + layout->substr(0, layout->find_first_of(":@")));
    const ClientOciLayout directory(shared_.deps.loop, shared_.deps.images, shared_.deps.layers, store);
    CO_TRY(out.image_id, co_await directory.import_image(layout->substr(layout->find('@') + 1), platform_));
  } else if (is_git_repository(value) || value.starts_with("http://") || value.starts_with("https://")) {
    out.url = value;
  } else {
    co_return fail(Code::kUnsupported,
                   "--build-context " + name + "=" + value.substr(0, 256) + " is not supported yet");
  }
  co_return out;
}

Task<Result<std::optional<std::string>>> ClientInputs::get_secret(std::string id) {
  return get_session_secret(*shared_.session, std::move(id));
}

Task<Result<std::unique_ptr<LocalListener>>> ClientInputs::forward_ssh_agent(std::string id,
                                                                             std::string path) {
  return forward_session_agent(shared_.session, shared_.deps.listen, std::move(id), std::move(path));
}

Task<std::vector<CacheImage>> ClientInputs::import_caches() {
  return shared_.caches.import_all(shared_.cache_imports);
}

Task<Result<RegistryAuth>> ClientInputs::get_credentials(std::string registry) {
  return get_session_credentials(*shared_.session, std::move(registry));
}

}  // namespace panal
