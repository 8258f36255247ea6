// Decides on which nodes a task's image runs. Architectures are compared in the form of normalize_platform(),
// so "aarch64" equals "arm64", and "armhf" and "armv7l" equal "arm".
#pragma once
#include "image/index.h"
#include "model/cluster.h"

namespace panal {

std::string canonical_architecture(const std::string& name);
// The platform for which to build an image that the node runs.
ImagePlatform node_platform(const NodeDescription& node);
// Whether an image for one of `platforms`, such as "linux/arm/v7", runs on the node. An empty list passes.
bool runs_on(const std::vector<std::string>& platforms, const NodeDescription& node);
// Checks both the platforms that the client has listed and those that the daemon has found.
bool supports_platform(const Placement& placement, const NodeDescription& node);

// Returns the value of Placement::image_platforms for an image with these platforms. It is empty, which
// allows every node, if a platform is invalid or there are too many.
std::vector<std::string> platform_names(const std::vector<ImagePlatform>& platforms);
// Sets the task's image and its platforms. Placement::platforms is replaced too if a client derived it from
// the previous image, and is kept if a user wrote it to exclude platforms.
void change_image(TaskSpec& task, std::string image, std::vector<std::string> platforms);

// Says which build adds the platforms of these nodes to the task's image. Returns "" if it lacks none of
// them, or if its platforms are unknown.
std::string build_advice(const TaskSpec& task, const std::vector<const NodeDescription*>& nodes);

}  // namespace panal
