// The request with which a node attaches a standalone container to an attachable overlay network. The leader
// stores the attachment as a task without a service, so it gets an address from the allocator and appears in
// the endpoint tables. The task is removed when the node reports that the container is gone, or with the
// node.
#pragma once
#include "model/cluster_json.h"

namespace panal {

constexpr const char* kAttachMethod = "/panal.Manager/Attach";

struct AttachRequest {
  std::string id;  // Chosen by the caller, so that a retry is idempotent.
  std::string network, container_id, name, address;
  std::vector<std::string> aliases;
  // The container's sysctls disable IPv6, so DNS must not return an IPv6 address for it.
  bool ipv6_disabled = false;
  // The HTTP ingress proxy may join any network that a route leads to, even if it is not attachable.
  bool is_ingress_proxy = false;
};
template <class A>
void fields(A& a, AttachRequest& r) {
  a("ID", r.id);
  a("Network", r.network);
  a("Container", r.container_id);
  a("Name", r.name);
  a.opt("Address", r.address);
  a.opt("Aliases", r.aliases);
  a.opt("IPv6Disabled", r.ipv6_disabled);
  a.opt("IngressProxy", r.is_ingress_proxy);
}

struct AttachResponse {
  ClusterNetwork network;
  std::string address;  // CIDR
};
template <class A>
void fields(A& a, AttachResponse& r) {
  a("Network", r.network);
  a("Address", r.address);
}

}  // namespace panal
