// The parameters of one build, as POST /build and the BuildKit frontend options provide them.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "builder/build_policy.h"
#include "image/index.h"
#include "image/registry_auth.h"
#include "model/container.h"

namespace panal {

struct BuildRequest {
  std::string dockerfile = "Dockerfile", remote, target;
  std::optional<std::string> dockerfile_text;  // replaces the file in the context
  std::vector<std::string> tags, cache_from;
  std::map<std::string, std::optional<std::string>> args;  // --build-arg; nullopt if it has no value
  std::map<std::string, std::string> labels;
  bool no_cache = false, pull = false, quiet = false, keep_containers = false;
  bool keep_failed_containers = false;
  bool squash = false;                    // merges the layers above the target's base
  std::set<std::string> no_cache_stages;  // lowercase stage names
  bool keep_image = true;                 // promotes the result from a step image to a regular image
  std::optional<ImagePlatform> platform;
  std::string network = "default";
  bool allow_host_network = false;            // the client granted the network.host entitlement
  HostConfig host;                            // limits and options for RUN containers
  std::map<std::string, RegistryAuth> auths;  // by registry, from X-Registry-Config
  std::shared_ptr<const BuildPolicy> policy;  // null for a client that may build anything
};

}  // namespace panal
