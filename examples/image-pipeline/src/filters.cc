#include "filters.h"

#include <vips/vips.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

namespace pipeline {
namespace {

constexpr int kThumbnailSize = 128;
constexpr int kQuality = 85;
constexpr int kGeneratedWidth = 1200;
constexpr int kGeneratedHeight = 800;

struct Image {
  VipsImage* image = nullptr;
  Image() = default;
  Image(const Image&) = delete;
  Image& operator=(const Image&) = delete;
  ~Image() {
    if (image) g_object_unref(image);
  }
};

// Opens a picture for sequential decoding. A truncated file is an error.
bool open_image(const std::string& picture, Image& out) {
  out.image = vips_image_new_from_buffer(picture.data(), picture.size(), "", "access", VIPS_ACCESS_SEQUENTIAL,
                                         "fail_on", VIPS_FAIL_ON_TRUNCATED, nullptr);
  return out.image != nullptr;
}

bool is_jpeg(VipsImage* image) {
  const char* loader = nullptr;
  return !vips_image_get_string(image, "vips-loader", &loader) && std::strstr(loader, "jpegload");
}

// Decodes a JPEG at half its size.
int load_half(const std::string& picture, Image& out) {
  return vips_jpegload_buffer(const_cast<char*>(picture.data()), picture.size(), &out.image, "shrink", 2,
                              "access", VIPS_ACCESS_SEQUENTIAL, "fail_on", VIPS_FAIL_ON_TRUNCATED, nullptr);
}

int make_thumbnail(const std::string& picture, Image& out) {
  return vips_thumbnail_buffer(const_cast<char*>(picture.data()), picture.size(), &out.image, kThumbnailSize,
                               "height", kThumbnailSize, "no_rotate", TRUE, nullptr);
}

int run_filter(const std::string& filter, const std::string& picture, Image& out) {
  if (filter == "thumbnail") return make_thumbnail(picture, out);
  Image in;
  if (!open_image(picture, in)) return -1;
  if (filter == "resize" && is_jpeg(in.image)) return load_half(picture, out);
  if (filter == "resize") return vips_resize(in.image, &out.image, 0.5, nullptr);
  if (filter == "blur") return vips_gaussblur(in.image, &out.image, 4.0, nullptr);
  if (filter == "brightness") return vips_linear1(in.image, &out.image, 1.25, 10.0, "uchar", TRUE, nullptr);
  if (filter == "grayscale") return vips_colourspace(in.image, &out.image, VIPS_INTERPRETATION_B_W, nullptr);
  vips_error("pipeline", "unknown filter %s", filter.c_str());
  return -1;
}

std::string save(VipsImage* image) {
  void* data = nullptr;
  size_t size = 0;
  if (vips_jpegsave_buffer(image, &data, &size, "Q", kQuality, nullptr)) return "";
  std::string out(static_cast<char*>(data), size);
  g_free(data);
  return out;
}

// Returns the libvips error as a single line and clears it.
std::string take_error() {
  std::string out = vips_error_buffer();
  vips_error_clear();
  std::ranges::replace(out, '\n', ' ');
  while (out.ends_with(' ')) out.pop_back();
  return out.empty() ? "unknown error" : out;
}

}  // namespace

bool start_vips(const char* program) {
  if (VIPS_INIT(program)) return false;
  // Workers share the host, so each uses one thread. Caching is off because pictures do not repeat.
  vips_concurrency_set(1);
  vips_cache_set_max(0);
  return true;
}

const std::vector<std::string>& filters() {
  static const std::vector<std::string> kFilters = {"blur", "brightness", "grayscale", "resize", "thumbnail"};
  return kFilters;
}

FilterResult apply_filter(const std::string& filter, const std::string& picture) {
  Image out;
  if (run_filter(filter, picture, out)) return {"", take_error()};
  std::string jpeg = save(out.image);
  if (jpeg.empty()) return {"", take_error()};
  return {std::move(jpeg), ""};
}

Size read_size(const std::string& picture) {
  Image image;
  if (!open_image(picture, image)) {
    vips_error_clear();
    return {};
  }
  return {vips_image_get_width(image.image), vips_image_get_height(image.image),
          vips_image_get_bands(image.image), is_jpeg(image.image)};
}

std::string verify_result(const std::string& filter, const Size& before, const Size& after) {
  if (!after.is_jpeg) return "not a JPEG";
  const auto is_near = [](int a, int b) { return std::abs(a - b) <= 1; };
  if (filter == "thumbnail") return std::max(after.width, after.height) == kThumbnailSize ? "" : "wrong size";
  const int divisor = filter == "resize" ? 2 : 1;
  if (!is_near(after.width, before.width / divisor) || !is_near(after.height, before.height / divisor))
    return "wrong size";
  if (filter == "grayscale" && after.bands != 1) return "not grayscale";
  return "";
}

std::string generate_picture() {
  Image bands[3];
  for (int i = 0; i < 3; ++i) {
    if (vips_perlin(&bands[i].image, kGeneratedWidth, kGeneratedHeight, "cell_size", 200 - 50 * i, "uchar",
                    TRUE, "seed", i + 1, nullptr))
      return "";
  }
  Image out;
  VipsImage* all[] = {bands[0].image, bands[1].image, bands[2].image};
  if (vips_bandjoin(all, &out.image, 3, nullptr)) return "";
  return save(out.image);
}

}  // namespace pipeline
