// The stored JSON encoding of model/network.h. Include this header only in .cc files.
#pragma once
#include "model/container_json.h"
#include "model/network.h"

namespace panal {

template <class A>
void fields(A& a, IpamPool& p) {
  a("Subnet", p.subnet);
  a.opt("Gateway", p.gateway);
  a.opt("IPRange", p.ip_range);
  a.opt("AuxiliaryAddresses", p.auxiliary);
}
template <class A>
void fields(A& a, Network& n) {
  a("Id", n.id);
  a("Name", n.name);
  a("Driver", n.driver);
  a("Scope", n.scope);
  time_field(a, "Created", n.created);
  a("Internal", n.internal);
  a("Attachable", n.attachable);
  a("Ingress", n.ingress);
  a("EnableIPv4", n.enable_ipv4);
  a("EnableIPv6", n.enable_ipv6);
  a("Pools", n.pools);
  a.opt("UnusedPools", n.unused_pools);
  a("Options", n.options);
  a("Labels", n.labels);
  a.opt("IpamOptions", n.ipam_options);
  a("Bridge", n.bridge);
  a("Vni", n.vni);
  a.opt("Borrowed", n.interface_preexists);
  a.opt("ConfigOnly", n.config_only);
  a.opt("ConfigFrom", n.config_from);
}

PANAL_JSON(extern, IpamPool)
PANAL_JSON(extern, Network)

}  // namespace panal
