// What a leader says to the node that is to get a single replica's next task. Include in .cc files only.
#pragma once
#include "model/cluster_json.h"

namespace panal {

struct PrefetchRequest {
  std::string image, registry_auth;
};
template <class A>
void fields(A& a, PrefetchRequest& n) {
  a("Image", n.image);
  a.opt("RegistryAuth", n.registry_auth);
}

/// Answered when the image is there, or after a while with kStillFetching.
constexpr const char* kPrefetchMethod = "/panal.Node/NextImage";
constexpr const char* kStillFetching = "still fetching";

}  // namespace panal
