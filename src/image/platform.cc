#include "image/platform.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"

namespace panal {

std::string ImagePlatform::text() const {
  return os + "/" + architecture + (variant.empty() ? "" : "/" + variant);
}

// PANAL_PLATFORM makes the daemon act as a machine of another platform, whose programs must be emulated.
static const std::optional<ImagePlatform>& platform_override() {
  static const std::optional<ImagePlatform> kPlatform = []() -> std::optional<ImagePlatform> {
    const char* text = std::getenv("PANAL_PLATFORM");
    const auto parts = split(text ? text : "", '/');
    if (parts.size() < 2) return std::nullopt;
    return normalize_platform({parts[0], parts[1], parts.size() > 2 ? parts[2] : ""});
  }();
  return kPlatform;
}

ImagePlatform host_platform() {
  if (platform_override()) return *platform_override();
#if defined(__x86_64__)
  return {"linux", "amd64", ""};
#elif defined(__aarch64__)
  return {"linux", "arm64", ""};
#elif defined(__ARM_ARCH) && __ARM_ARCH < 7
  return {"linux", "arm", "v6"};
#else
  return {"linux", "arm", "v7"};
#endif
}

ImagePlatform best_host_platform() {
  ImagePlatform platform = host_platform();
  if (platform_override()) return platform;
#if defined(__x86_64__)
  if (__builtin_cpu_supports("x86-64-v2")) platform.variant = "v2";
  if (__builtin_cpu_supports("x86-64-v3")) platform.variant = "v3";
  if (__builtin_cpu_supports("x86-64-v4")) platform.variant = "v4";
#endif
  return platform;
}

ImagePlatform normalize_platform(ImagePlatform p) {
  p.os = lower(p.os);
  p.architecture = lower(p.architecture);
  p.variant = lower(p.variant);
  if (p.os == "macos") p.os = "darwin";
  if (p.architecture == "x86_64" || p.architecture == "x86-64") p.architecture = "amd64";
  if (p.architecture == "aarch64") p.architecture = "arm64";
  if (p.architecture == "i386" || p.architecture == "i486" || p.architecture == "i686")
    p.architecture = "386";
  if (p.architecture == "armhf") {
    p.architecture = "arm";
    p.variant = "v7";
  }
  // The kernel reports 32-bit ARM machines as "armv6l" or "armv7l".
  if (constexpr std::string_view kPrefix = "armv"; p.architecture.starts_with(kPrefix)) {
    const char version = p.architecture[kPrefix.size()];
    if (version >= '5' && version <= '8') p = {p.os, "arm", std::string("v") + version};
  }
  if (p.architecture == "armel") {
    p.architecture = "arm";
    p.variant = "v6";
  }
  if (!p.variant.empty() && p.variant[0] >= '0' && p.variant[0] <= '9') p.variant = "v" + p.variant;
  // The baseline variant is implied, so that linux/arm64/v8 equals linux/arm64.
  if ((p.architecture == "arm64" && p.variant == "v8") || (p.architecture == "amd64" && p.variant == "v1"))
    p.variant.clear();
  if (p.architecture == "arm" && p.variant.empty()) p.variant = "v7";
  return p;
}

Result<ImagePlatform> parse_platform(std::string_view text) {
  ImagePlatform host = host_platform();
  if (text.empty()) return host;
  const auto parts = split(text, '/');
  const auto invalid = [&] {
    return fail(Code::kInvalid,
                "\"" + std::string(text) + "\": unknown operating system or architecture: invalid argument");
  };
  for (const auto& part : parts)
    if (part.empty() || part.size() > 64 || std::ranges::any_of(part, [](char c) {
          return !((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
                   c == '-' || c == '.');
        }))
      return fail(Code::kInvalid, "\"" + part.substr(0, 64) + "\" is an invalid " +
                                      (&part == parts.data() ? "OS " : "") + "component of \"" +
                                      std::string(text.substr(0, 256)) + "\": invalid argument");
  if (parts.size() > 3) return invalid();
  if (parts.size() > 1) return normalize_platform({parts[0], parts[1], parts.size() > 2 ? parts[2] : ""});
  // A single component is an operating system or an architecture, and the host supplies the other one.
  if (lower(parts[0]) == "macos") return normalize_platform({"darwin", host.architecture, host.variant});
  for (const char* os : {"linux", "windows", "darwin", "freebsd"})
    if (lower(parts[0]) == os) return normalize_platform({os, host.architecture, host.variant});
  ImagePlatform architecture_only = normalize_platform({host.os, parts[0], ""});
  for (const char* known :
       {"amd64", "arm64", "arm", "386", "ppc64le", "s390x", "riscv64", "mips64le", "mips64", "loong64"})
    if (architecture_only.architecture == known) return architecture_only;
  return invalid();
}

// Scores an image of another architecture than `wanted`. A 64-bit machine also runs 32-bit images, but they
// rank below every native image. Any other architecture scores 0.
static int platform_match_score_32bit(const ImagePlatform& actual, const ImagePlatform& wanted) {
  if (wanted.architecture == "amd64" && actual.architecture == "386") return 1;
  if (wanted.architecture != "arm64" || actual.architecture != "arm" || actual.variant.size() < 2) return 0;
  // The ARM variants v5 to v9 score 1 to 5.
  return std::clamp(actual.variant[1] - '4', 1, 5);
}

// A newer variant runs images for older variants of the same architecture.
int platform_match_score(const ImagePlatform& image_platform, const ImagePlatform& target_platform) {
  const ImagePlatform actual = normalize_platform(image_platform),
                      wanted = normalize_platform(target_platform);
  if (actual.os != wanted.os) return 0;
  if (actual.architecture != wanted.architecture) return platform_match_score_32bit(actual, wanted);
  // An exact match ranks first, then the newest older variant, then an image without a variant. The scores
  // only order the candidates. 32-bit ARM always has a variant after normalization, and ranks by its number.
  if (actual.variant == wanted.variant) return 100;
  if (wanted.architecture == "arm" && actual.variant < wanted.variant)
    return actual.variant.size() > 1 ? actual.variant[1] - '0' : 1;
  if (actual.variant.empty() && wanted.architecture != "arm") return 50;
  if (wanted.architecture == "amd64" && actual.variant.size() == 2 && actual.variant < wanted.variant)
    return 50 + std::clamp(actual.variant[1] - '0', 1, 9);
  // If no variant is requested, any variant is a last resort, except on amd64, where "" means v1.
  return wanted.variant.empty() && wanted.architecture != "amd64" ? 10 : 0;
}

bool is_platform_compatible(const ImagePlatform& actual, const ImagePlatform& wanted) {
  return platform_match_score(actual, wanted) > 0;
}

Result<> check_platform(const std::string& name, const Image& image,
                        const std::optional<ImagePlatform>& platform) {
  if (!platform || is_platform_compatible(platform_of(image), *platform)) return {};
  return fail(Code::kNotFound, "image with reference " + name + " was found but its platform (" +
                                   platform_of(image).text() + ") does not match the specified platform (" +
                                   platform->text() + ")");
}

}  // namespace panal
