// The responses about images and registries, with the fields that Panal's clients use. client/decode.h
// describes how they are decoded.
#pragma once
#include "client/decode.h"

namespace panal::client {

struct ImagePlatform {
  std::string os;
  std::string architecture;
  std::string variant;

  // Parses "OS[/ARCHITECTURE[/VARIANT]]".
  static ImagePlatform parse(std::string_view text);
  static ImagePlatform decode(const Json& json);
  std::string to_string() const;
  std::string to_json() const;
};

struct ImageManifest {
  std::string id;
  bool is_image = false;  // false for an attestation
  ImagePlatform platform;
  int64_t content_bytes = 0;
  int64_t total_bytes = 0;
  bool has_containers = false;

  static ImageManifest decode(const Json& json);
};

struct ImageSummary {
  std::string id;
  std::vector<std::string> tags;
  std::vector<std::string> digests;
  WallTime created;
  int64_t size_bytes = 0;
  int64_t shared_bytes = 0;     // -1 if the daemon did not compute it
  int64_t container_count = 0;  // -1 if the daemon did not compute it
  std::vector<ImageManifest> manifests;

  static ImageSummary decode(const Json& json);
};

struct ImageLayer {
  std::string id;
  WallTime created;
  std::string created_by;
  std::string comment;
  int64_t size_bytes = 0;

  static ImageLayer decode(const Json& json);
};

struct SearchResult {
  std::string name;
  std::string description;
  int64_t star_count = 0;
  bool is_official = false;

  static SearchResult decode(const Json& json);
};

// What a registry knows about an image reference.
struct DistributionInfo {
  std::string digest;
  std::vector<ImagePlatform> platforms;

  static DistributionInfo decode(const Json& json);
};

}  // namespace panal::client
