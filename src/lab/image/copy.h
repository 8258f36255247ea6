// Images of this machine on their way into a playground, whose nodes reach no registry.
#pragma once
#include <string>
#include <vector>

#include "client/config.h"

namespace panal {

struct ImageSource {
  cli::Config config;  // has the credentials for registries
  cli::Client engine;
};

/// What the source has not it fetches first. `room`: a folder with space for all the images once more.
Result<> copy_images(ImageSource& source, const std::vector<std::string>& images, cli::Client& target,
                     const std::string& scratch_dir);
/// The same from an archive, as `save` writes it.
Result<> load_image_file(const std::string& file, cli::Client& target);

}  // namespace panal
