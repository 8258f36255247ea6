// A service's spec as flags change it: for create from nothing, for update from what the swarm has.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// Room for every member of a spec: references to members stay good while others are added.
JsonObject& ensure_object(JsonObject& parent, std::string_view key);
JsonArray& ensure_array(JsonObject& parent, std::string_view key);

/// Flags that create and update share and that set one value. spec.cc
Result<> apply_scalar_flags(const Args& args, JsonObject& spec);
/// Lists: `--env` of create, `--env-add` and `--env-rm` of update. lists.cc
Result<> apply_list_flags(Session& session, JsonObject& spec);
/// Networks, secrets and configs, whose ids the engine is asked for. references.cc
Result<> apply_reference_flags(Session& session, JsonObject& spec);
/// Who asks for an image's digest.
struct ImageResolveOptions {
  Client& client;
  const Config& config;
  bool query_registry = true;
  bool send_credentials = false;  // the user's, to the registry
};
/// The image with its tag and, if a registry knows it, its digest and platforms. image.cc
Result<> set_image(const ImageResolveOptions& options, const std::string& image, JsonObject& spec,
                   const std::function<void(const std::string&)>& warn);
/// As the command's flags say.
Result<> set_image(Session& session, const std::string& image, JsonObject& spec);

}  // namespace panal::cli
