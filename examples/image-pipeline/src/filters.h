// The image filters, implemented with libvips.
#pragma once
#include <string>
#include <vector>

namespace pipeline {

bool start_vips(const char* program);

// Returns the names of the filters: blur, brightness, grayscale, resize and thumbnail.
const std::vector<std::string>& filters();

struct FilterResult {
  std::string jpeg;
  std::string error;  // empty on success
};
FilterResult apply_filter(const std::string& filter, const std::string& picture);

struct Size {
  int width = 0;
  int height = 0;
  int bands = 0;
  bool is_jpeg = false;
};
// Reads the dimensions from the file's header.
Size read_size(const std::string& picture);
// Checks the format and dimensions of a result. Returns the problem, or "" if there is none.
std::string verify_result(const std::string& filter, const Size& before, const Size& after);

// Generates a picture from Perlin noise, for runs without input files.
std::string generate_picture();

}  // namespace pipeline
