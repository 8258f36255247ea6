#include "swarm/spec/image_platforms.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "image/reference.h"

namespace panal {

static constexpr size_t kMaxImagePlatforms = 64;

std::string canonical_architecture(const std::string& name) {
  return normalize_platform({"", name, ""}).architecture;
}

// The platform with the newest variant that the node runs.
static ImagePlatform best_platform(const NodeDescription& node) {
  ImagePlatform platform = normalize_platform({node.os, node.architecture, node.variant});
  // Releases before 0.7.0 do not report the variant, so such a node is not excluded because of it.
  if (platform.architecture == "amd64" && node.variant.empty()) platform.variant = "v4";
  return platform;
}

ImagePlatform node_platform(const NodeDescription& node) {
  ImagePlatform platform = best_platform(node);
  // Only 32-bit ARM needs a variant in a build. Elsewhere, the baseline runs on every CPU.
  if (platform.architecture != "arm") platform.variant.clear();
  return platform;
}

bool runs_on(const std::vector<std::string>& platforms, const NodeDescription& node) {
  // A node that has not reported its architecture is not excluded.
  if (platforms.empty() || node.architecture.empty()) return true;
  // The scheduler checks every node, and most images have the node's platform under this very name.
  // 32-bit ARM is excluded from this shortcut, because its variants must be compared.
  const auto is_exact = [&node](std::string_view name) {
    return node.architecture != "arm" && name.size() == node.os.size() + 1 + node.architecture.size() &&
           name.starts_with(node.os) && name.ends_with(node.architecture);
  };
  if (std::ranges::any_of(platforms, is_exact)) return true;
  const ImagePlatform wanted = best_platform(node);
  return std::ranges::any_of(platforms, [&wanted](const std::string& name) {
    const auto platform = parse_platform(name);
    return platform && is_platform_compatible(*platform, wanted);
  });
}

// Whether an entry of `listed` matches the platform. An empty field of an entry matches anything.
static bool is_listed(const std::vector<Platform>& listed, const std::string& os,
                      const std::string& architecture) {
  return std::ranges::any_of(listed, [&](const Platform& platform) {
    return (platform.os.empty() || platform.os == os) &&
           (platform.architecture.empty() || platform.architecture == architecture ||
            canonical_architecture(platform.architecture) == canonical_architecture(architecture));
  });
}

bool supports_platform(const Placement& placement, const NodeDescription& node) {
  return (placement.platforms.empty() || is_listed(placement.platforms, node.os, node.architecture)) &&
         runs_on(placement.image_platforms, node);
}

std::vector<std::string> platform_names(const std::vector<ImagePlatform>& platforms) {
  std::set<std::string> names;
  for (const ImagePlatform& platform : platforms) {
    // Parsing rejects a missing architecture, and characters that must not reach a terminal.
    const auto parsed = parse_platform(platform.text());
    if (!parsed) return {};
    names.insert(parsed->text());
  }
  if (names.size() > kMaxImagePlatforms) return {};
  return {names.begin(), names.end()};
}

// Whether a user wrote Placement::platforms. Clients fill it in only when they pin the image, and then list
// all of the image's platforms, so a list that omits one is the user's.
static bool has_user_platforms(const TaskSpec& task) {
  const Placement& placement = task.placement;
  if (placement.image_platforms.empty()) return !task.container.image.contains('@');
  return std::ranges::any_of(placement.image_platforms, [&placement](const std::string& name) {
    const auto platform = parse_platform(name);
    return platform && !is_listed(placement.platforms, platform->os, platform->architecture);
  });
}

void change_image(TaskSpec& task, std::string image, std::vector<std::string> platforms) {
  Placement& placement = task.placement;
  // An entry without an architecture excludes no node. The docker CLI writes one for 32-bit ARM.
  const bool excludes_nodes = !placement.platforms.empty() &&
                              std::ranges::count(placement.platforms, "", &Platform::architecture) == 0;
  if (excludes_nodes && !platforms.empty() && !has_user_platforms(task)) {
    placement.platforms.clear();
    for (const std::string& name : platforms)
      if (const auto platform = parse_platform(name))
        placement.platforms.push_back({platform->architecture, platform->os});
  }
  placement.image_platforms = std::move(platforms);
  task.container.image = std::move(image);
}

std::string build_advice(const TaskSpec& task, const std::vector<const NodeDescription*>& nodes) {
  const std::vector<std::string>& present = task.placement.image_platforms;
  std::set<std::string> platforms;
  for (const NodeDescription* node : nodes)
    if (const auto missing = parse_platform(node_platform(*node).text()); missing && !runs_on(present, *node))
      platforms.insert(missing->text());
  if (platforms.empty()) return "";
  for (const std::string& name : present)
    // The new build must also cover the Linux platforms that the image has now.
    if (name.starts_with("linux/")) platforms.insert(name);

  auto ref = parse_tagged_reference(task.container.image);
  const bool has_tag = ref && !ref->tag.empty() && !task.container.image.starts_with("sha256:");
  if (has_tag) ref->digest.clear();
  return "run `docker build --platform " + join(std::vector(platforms.begin(), platforms.end()), ",") +
         (has_tag && ref->domain != "docker.io" ? " --push" : "") + " -t " +
         (has_tag ? ref->familiar() : "NAME") + " .` and deploy the service again";
}

}  // namespace panal
