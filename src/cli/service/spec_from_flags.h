// Applies command-line flags to a service spec. `create` starts from an empty spec, and `update` from the
// current one.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// These return the member `key`, creating it if necessary. They reserve capacity in `parent`, so that
// references to its members stay valid while more are added.
JsonObject& ensure_object(JsonObject& parent, std::string_view key);
JsonArray& ensure_array(JsonObject& parent, std::string_view key);

// Applies the single-valued flags of `create` and `update`, such as --replicas and --force, as well as
// --log-opt.
Result<> apply_scalar_flags(const Args& args, JsonObject& spec);
// Applies the list flags, such as --env for `create`, and --env-add and --env-rm for `update`. It also
// applies the device flags and --privileged, for which it asks the daemon whether it supports them.
Result<> apply_list_flags(Session& session, JsonObject& spec);
// Applies the flags for networks, secrets and configs, asking the daemon for their IDs.
Result<> apply_reference_flags(Session& session, JsonObject& spec);
// Controls how an image reference is resolved to a digest.
struct ImageResolveOptions {
  const client::Client& client;
  const client::Config& config;
  bool query_registry = true;
  bool send_credentials = false;  // sends the user's registry credentials
};
// Sets the image, adding its digest and platforms if the registry provides them. A failed registry query only
// calls `warn`.
Result<> set_image(const ImageResolveOptions& options, const std::string& image, JsonObject& spec,
                   const std::function<void(const std::string&)>& warn);
// Sets the image as --no-resolve-image and --with-registry-auth specify.
Result<> set_image(Session& session, const std::string& image, JsonObject& spec);

}  // namespace panal::cli
