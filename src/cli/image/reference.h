// Names of images as people write them.
#pragma once
#include <string>

#include "cli/command/session.h"

namespace panal::cli {

struct ImageReference {
  std::string repository, tag, digest;
  std::string to_string() const;
};
/// "alpine:3" -> {"alpine", "3"}; the tag stays empty if none is given.
ImageReference split_reference(const std::string& text);
/// With docker.io/ and library/ where they are left out.
std::string qualify_repository(const std::string& repository);

/// "&NAME={"os":...}" of --platform, as part of a query; empty: not given.
std::string make_platform_query(const Args& args, std::string_view name = "platform");

/// Fetches an image; its progress goes to `out`.
Result<> pull_image(Client& client, const Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet);
/// Tells on stderr that the engine has no such image and that it will be fetched.
void report_missing_image(const std::string& image);
/// The engine takes the images of a tar archive, read to its end from `archive`; its progress goes to stdout.
Result<> load_archive(Client& client, int archive, bool quiet, const std::string& extra_query = {});

}  // namespace panal::cli
