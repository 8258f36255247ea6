// Splits image references as users write them, and pulls and loads images for other commands.
#pragma once
#include <string>

#include "cli/command/session.h"

namespace panal::cli {

struct ImageReference {
  std::string repository, tag, digest;
  std::string to_string() const;
};
// Splits "alpine:3" into {"alpine", "3"}. The tag is empty if the reference has none.
ImageReference split_reference(const std::string& text);
// Adds the implied "docker.io/" and "library/" prefixes.
std::string qualify_repository(const std::string& repository);

// Encodes each --platform flag as a query parameter "&NAME={"os":...}".
std::string make_platform_query(const Args& args, std::string_view name = "platform");

// Pulls an image and prints the progress to `out`.
Result<> pull_image(Client& client, const Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet);
// Prints to stderr that the image is not available locally.
void report_missing_image(const std::string& image);
// Uploads a tar archive of images from the descriptor `archive`, and prints the progress to stdout.
Result<> load_archive(Client& client, int archive, bool quiet, const std::string& extra_query = {});

}  // namespace panal::cli
