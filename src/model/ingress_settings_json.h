// The JSON encoding of model/ingress_settings.h, which the store and the API share. Include this header only
// in .cc files.
#pragma once
#include "base/json.h"
#include "model/ingress_settings.h"

namespace panal {

template <class A>
void fields(A& a, AcmeSettings& s) {
  a.opt("Directory", s.directory);
  a.opt("Email", s.email);
  a.opt("CACert", s.ca_bundle);
  a.opt("DNSJob", s.dns_job);
  a.opt("EABKeyID", s.eab_key_id);
  a.opt("DNSProvider", s.dns_provider);
}
template <class A>
void fields(A& a, IngressSettings& s) {
  a.opt("Configured", s.is_configured);
  a.opt("ACME", s.acme);
  a.opt("TrustedRanges", s.trusted_ranges);
  a.opt("TraefikLabels", s.traefik_labels);
  a.opt("ProxyProtocolRanges", s.proxy_protocol_ranges);
  a.opt("AccessLog", s.access_log);
  a.opt("TraefikOptions", s.traefik_options);
}

}  // namespace panal
