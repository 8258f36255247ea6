// The RPC with which the leader makes a node pull the image for a slot's next task.
// Include this header only in .cc files, because it pulls in the JSON codec.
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

// Responds when the node has the image, or with kStillFetching after a short wait.
constexpr const char* kPrefetchMethod = "/panal.Node/NextImage";
constexpr const char* kStillFetching = "still fetching";

}  // namespace panal
