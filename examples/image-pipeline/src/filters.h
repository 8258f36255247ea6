// What is done to pictures, with libvips.
#pragma once
#include <string>
#include <vector>

namespace pipeline {

bool start_vips(const char* program);

/// blur, brightness, grayscale, resize, thumbnail
const std::vector<std::string>& filters();

struct FilterResult {
  std::string jpeg;
  std::string error;  // empty: it worked
};
FilterResult apply_filter(const std::string& filter, const std::string& picture);

struct Size {
  int width = 0;
  int height = 0;
  int bands = 0;
  bool is_jpeg = false;
};
/// From the head of the file.
Size read_size(const std::string& picture);
/// What is wrong with a result; empty: nothing.
std::string verify_result(const std::string& filter, const Size& before, const Size& after);

/// Hills in a fog, for who has no photographs at hand.
std::string generate_picture();

}  // namespace pipeline
