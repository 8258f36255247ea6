// The settings of the HTTP ingress, which `panal ingress acme`, `log`, `trust` and `traefik` change. A swarm
// keeps them in its cluster settings, and a node without a swarm in its database. The API returns them, and
// every proxy's node receives them, so they contain no keys.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

struct AcmeSettings {
  std::string directory = {};  // the URL of the CA's ACME directory; empty: ACME is off
  std::string email = {};      // the account's contact; may be empty
  std::string ca_bundle = {};  // in PEM, the roots for the directory's own TLS; empty: the system's
  // The service, or without a swarm the container, that changes DNS records. If it is set, all hosts use
  // DNS-01 instead of HTTP-01.
  std::string dns_job = {};
  std::string eab_key_id = {};  // of the external account binding, whose key only AcmeAccount has
  // The alternative to `dns_job`: the name of a DNS provider, whose credentials only AcmeAccount has.
  std::string dns_provider = {};

  bool is_enabled() const { return !directory.empty(); }
  bool uses_dns() const { return !dns_job.empty() || !dns_provider.empty(); }
  bool operator==(const AcmeSettings&) const = default;
};

struct IngressSettings {
  // A user has changed the settings at least once. Only then do a swarm's settings replace those of its
  // nodes.
  bool is_configured = false;
  AcmeSettings acme = {};
  std::vector<std::string> trusted_ranges = {};  // CIDRs of the clients whose forwarding headers are kept
  bool traefik_labels = false;                   // Traefik's labels define routes, too
  // CIDRs of the load balancers that must send a PROXY protocol header.
  std::vector<std::string> proxy_protocol_ranges = {};
  bool access_log = false;
  std::map<std::string, std::string> traefik_options = {};  // Traefik's own configuration, as flat keys
  bool operator==(const IngressSettings&) const = default;
};

}  // namespace panal
