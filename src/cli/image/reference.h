// Names of images as people write them.
#pragma once
#include <string>

#include "cli/command/session.h"

namespace panal::cli {

struct ImageName {
  std::string repository, tag, digest;
  std::string text() const;
};
/// "alpine:3" -> {"alpine", "3"}; the tag stays empty if none is given.
ImageName split_name(const std::string& text);
/// With docker.io/ and library/ where they are left out.
std::string whole_repository(const std::string& repository);

/// "&NAME={"os":...}" of --platform, as part of a query; empty: not given.
std::string platform_query(const Args& args, std::string_view name = "platform");

/// Fetches an image; its progress goes to `out`.
Result<> pull_image(Engine& engine, const Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet);
/// Tells on stderr that the engine has no such image and that it will be fetched.
void tell_missing(const std::string& image);
/// The engine takes the images of a tar archive, read to its end from `archive`; its progress goes to stdout.
Result<> load_archive(Engine& engine, int archive, bool quiet, const std::string& more_query = {});

}  // namespace panal::cli
