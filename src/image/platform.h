// Parses and normalizes platforms such as linux/arm64, and decides which images a platform runs and which of
// them it prefers.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/image.h"

namespace panal {

struct ImagePlatform {
  std::string os, architecture, variant;
  // Formats the platform as "linux/arm64/v8".
  std::string text() const;
};
// Returns the platform of this machine.
ImagePlatform host_platform();
// Like host_platform(), with the newest variant that the CPU supports, such as linux/amd64/v3. Pulls and
// transfers between nodes use it to select an image from an index.
ImagePlatform best_host_platform();
// Parses --platform: "linux/arm64", "arm64" or "linux/arm/v7". A missing operating system or architecture
// defaults to that of the host.
Result<ImagePlatform> parse_platform(std::string_view text);
// Normalizes as Docker does: x86_64 becomes amd64 and aarch64 becomes arm64. The baseline variants, arm64/v8
// and amd64/v1, become empty, and arm without a variant becomes arm/v7.
ImagePlatform normalize_platform(ImagePlatform platform);
// Scores how well an image for `image_platform` suits `target_platform`. Higher is better, and 0 is
// incompatible. choose_platform() in image/index.h selects the image of an index by this score.
int platform_match_score(const ImagePlatform& image_platform, const ImagePlatform& target_platform);
// Returns whether an image for `actual` runs on `wanted`.
bool is_platform_compatible(const ImagePlatform& actual, const ImagePlatform& wanted);
inline ImagePlatform platform_of(const Image& image) { return {image.os, image.architecture, image.variant}; }
// Fails with Docker's kNotFound error if `platform` is set and the image is not compatible with it.
Result<> check_platform(const std::string& name, const Image& image,
                        const std::optional<ImagePlatform>& platform);

}  // namespace panal
