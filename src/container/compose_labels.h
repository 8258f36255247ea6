// Reads the labels that Compose gives a container. Their values are a user's text.
#pragma once
#include "model/container.h"

namespace panal {

inline constexpr std::string_view kComposeLabelPrefix = "com.docker.compose.";

// Returns an empty string if the label is absent.
inline std::string compose_label(const Container& c, const std::string& name) {
  const auto label = c.config.labels.find(std::string(kComposeLabelPrefix) + name);
  return label == c.config.labels.end() ? "" : label->second;
}

// Whether `compose up` has created the container. One that only inherits the project and the service from a
// built image has no "oneoff" label.
inline bool is_compose_service(const Container& c) {
  return !c.managed_by_swarm && !c.is_build_step && compose_label(c, "oneoff") == "False";
}

}  // namespace panal
