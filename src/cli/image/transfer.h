// Pulls, pushes and loads images and prints the progress, for all commands that need an image.
#pragma once
#include <string>

#include "cli/command/session.h"
#include "cli/format/json_progress.h"
#include "client/image_reference.h"

namespace panal::cli {

// Pulls an image and prints the progress to `out`.
Result<> pull_image(const client::Client& client, const client::Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet,
                    const LayerStatusCallback& on_layer = {});
// Pushes an image and prints the progress to stdout.
Result<> push_image(const client::Client& client, const client::Config& config, const std::string& image,
                    const std::vector<std::string>& platforms, bool all_tags, bool quiet);
// Prints to stderr that the image is not available locally.
void report_missing_image(const std::string& image);
// Uploads a tar archive of images from the descriptor `archive`, and prints the progress to stdout.
Result<> load_archive(const client::Client& client, int archive, bool quiet,
                      const std::vector<std::string>& platforms = {});

}  // namespace panal::cli
