// Copies images from the host into a lab, whose nodes cannot reach a registry.
#pragma once
#include <string>
#include <vector>

#include "client/config.h"

namespace panal {

struct ImageSource {
  client::Config config;  // provides registry credentials
  client::Client client;
};

// Pulls the images that the source lacks first. `scratch_dir` needs room for an archive of all the images.
Result<> copy_images(ImageSource& source, const std::vector<std::string>& images, client::Client& target,
                     const std::string& scratch_dir);
// Loads an archive in the format of `panal save`.
Result<> load_image_file(const std::string& file, client::Client& target);

}  // namespace panal
