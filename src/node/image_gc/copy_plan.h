// Decides which images of services need a second copy, and which nodes may get it. It does no I/O.
//
// A holder is a ready node that has the image. A variant is the image for one platform, and it is scarce if
// no registry has it and there is only one holder.
#pragma once
#include <map>
#include <set>

#include "store/store.h"

namespace panal {

struct SpecImage {
  std::string service;  // the name of one service that names the image
  std::string registry_auth;
  bool is_previous = false;  // only previous specs name it
  bool operator==(const SpecImage&) const = default;
};
// Returns the images and mounted images of all current and previous specs, by reference.
std::map<std::string, SpecImage> spec_images(const Store& store);

// What one node has under a reference.
struct HeldImage {
  std::map<std::string, std::string> variants;  // image IDs by platform
  bool is_copy = false;                         // it came from another node
  bool is_in_registry = false;                  // the node has pulled or pushed it under this reference
};
using ImageHolders = std::map<std::string, HeldImage>;  // by node ID

struct ScarceVariant {
  std::string platform, image_id, holder;
  std::vector<std::string> targets;  // the nodes that may get the copy, best first
};
// `nodes` has the IDs of the nodes that have reported their images.
std::vector<ScarceVariant> find_scarce_variants(const Store& store, const std::string& reference,
                                                const ImageHolders& holders,
                                                const std::set<std::string>& nodes);

}  // namespace panal
